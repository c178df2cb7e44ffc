import type { DatabaseSync } from "node:sqlite";

/** Keeps the parts of one large write in the database until its last entry, so that snapshots and restarts preserve them. */
export class EffectParts {
  readonly #db: DatabaseSync;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** The first part of a write replaces those of a write that was abandoned. */
  add(seed: string, number: number, bytes: Buffer): void {
    if (number === 0) {
      this.clear();
    }
    this.#db.prepare("REPLACE INTO _dt_service VALUES (?, ?)").run(`part ${seed} ${number}`, bytes);
  }

  hasAll(seed: string, count: number): boolean {
    const query = this.#db.prepare("SELECT count(*) AS count FROM _dt_service WHERE key GLOB ?");
    return query.get(`part ${seed} *`)?.["count"] === count;
  }

  *read(seed: string, count: number): Generator<Uint8Array> {
    const query = this.#db.prepare("SELECT value FROM _dt_service WHERE key = ?");
    for (let at = 0; at < count; at++) {
      yield query.get(`part ${seed} ${at}`)?.["value"] as Uint8Array;
    }
  }

  clear(): void {
    this.#db.exec("DELETE FROM _dt_service WHERE key GLOB 'part *'");
  }
}
