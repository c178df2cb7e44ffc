// Counters in LevelDB. An entry names the counter to increment, and its result is the new value.
import { ClassicLevel } from "classic-level";
import type { AsyncStateMachine, EntryCursor, StateStore } from "../src/index.ts";

const CHUNK_ROWS = 1000;

export class LevelCounters implements AsyncStateMachine<number> {
  readonly appliesAsync = true;
  readonly db: ClassicLevel;
  /** LevelDB has no transactions, so the writes of a batch wait here. */
  readonly uncommitted: Map<string, string> = new Map();

  constructor(directory: string) {
    this.db = new ClassicLevel(directory);
  }

  readonly store: StateStore = {
    load: async () => {
      const rows = await this.db.iterator(under("raft")).all();
      return rows.map(
        ([key, value]) => [key.slice("raft/".length), Buffer.from(value, "base64")] as const,
      );
    },
    begin: () => this.uncommitted.clear(),
    commit: (records) =>
      this.#write([
        ...this.uncommitted,
        ...Array.from(
          records,
          ([key, value]) => [`raft/${key}`, value?.toString("base64")] as const,
        ),
      ]),
    // Every write is synced already.
    sync: () => {},
  };

  async applyBatch(entries: EntryCursor, results: number[]): Promise<void> {
    while (entries.next()) {
      const key = `counter/${entries.buf.toString("utf8", entries.start, entries.end)}`;
      const value = Number(this.uncommitted.get(key) ?? (await this.db.get(key)) ?? 0) + 1;
      this.uncommitted.set(key, String(value));
      results.push(value);
    }
  }

  async *streamSnapshot(): AsyncGenerator<Buffer> {
    // An iterator reads from a snapshot of the database.
    const rows = this.db.iterator(under("counter"));
    try {
      for (let some; (some = await rows.nextv(CHUNK_ROWS)).length > 0;) {
        yield Buffer.from(JSON.stringify(some));
      }
    } finally {
      await rows.close();
    }
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    // `db.clear` has no option to sync.
    const keys = this.db.keys(under("counter"));
    try {
      for (let some; (some = await keys.nextv(CHUNK_ROWS)).length > 0;) {
        await this.#write(some.map((key) => [key, undefined]));
      }
    } finally {
      await keys.close();
    }
    for await (const chunk of chunks) {
      await this.#write(JSON.parse(chunk.toString()) as [string, string][]);
    }
  }

  encodeResult(value: number): Buffer {
    return Buffer.from(String(value));
  }

  decodeResult(bytes: Buffer): number {
    return Number(bytes.toString());
  }

  /** Always syncs, because a later sync would cover only LevelDB's current log file. */
  #write(rows: readonly (readonly [string, string | undefined])[]): Promise<void> {
    return this.db.batch(
      rows.map(([key, value]) =>
        value === undefined ? { type: "del", key } : { type: "put", key, value },
      ),
      { sync: true },
    );
  }
}

/** The range of the keys that start with `name/`. */
export function under(name: string): { gte: string; lt: string } {
  return { gte: `${name}/`, lt: `${name}0` };
}
