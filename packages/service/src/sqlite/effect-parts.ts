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

  /** Null if a part is missing. */
  join(seed: string, count: number): Buffer | null {
    const query = this.#db.prepare("SELECT value FROM _dt_service WHERE key = ?");
    const parts = Array.from(
      { length: count },
      (_, at) => query.get(`part ${seed} ${at}`)?.["value"],
    );
    return parts.every((part) => part instanceof Uint8Array) ? Buffer.concat(parts) : null;
  }

  clear(): void {
    this.#db.exec("DELETE FROM _dt_service WHERE key GLOB 'part *'");
  }
}
