import { once } from "node:events";
import { createReadStream, rmSync } from "node:fs";
import { rm, stat, statfs } from "node:fs/promises";
import { Worker } from "node:worker_threads";
import { LIMIT, Rejection } from "../errors.ts";
import { loadSqlite } from "../sqlite/connection.ts";

const RAW = ".raw";
const SUFFIXES = ["", RAW].flatMap((file) =>
  ["", "-wal", "-shm", "-journal"].map((end) => file + end),
);

/** Streams copies of a replica's database without dt's tables and without deleted rows, one at a time. Writes continue meanwhile. */
export class DatabaseExport {
  readonly #path: string;
  readonly #copy: string;
  #isRunning = false;

  /** Deletes the copy that a crash has left. */
  constructor(path: string) {
    this.#path = path;
    this.#copy = `${path}.export`;
    SUFFIXES.forEach((suffix) => rmSync(this.#copy + suffix, { force: true }));
  }

  /** Throws DT_SERVICE_LIMIT. */
  async *chunks(): AsyncGenerator<Buffer> {
    const [{ size }, { bavail, bsize }] = await Promise.all([stat(this.#path), statfs(this.#path)]);
    if (this.#isRunning) {
      throw new Rejection(LIMIT, "a shard runs one export at a time");
    }
    if (bavail * bsize < 2 * size) {
      throw new Rejection(
        LIMIT,
        `the export needs ${2 * size} bytes of free disk space on the leader`,
      );
    }
    this.#isRunning = true;
    try {
      await this.#makeCopy();
      yield* createReadStream(this.#copy, { highWaterMark: 128 << 10 }) as AsyncIterable<Buffer>;
    } finally {
      const removals = SUFFIXES.map((suffix) => rm(this.#copy + suffix, { force: true }));
      await Promise.all(removals).finally(() => (this.#isRunning = false));
    }
  }

  async #makeCopy(): Promise<void> {
    const { DatabaseSync, backup } = loadSqlite();
    using view = new DatabaseSync(this.#path, { readOnly: true });
    // Without a transaction, each write would restart the copy.
    view.exec("BEGIN; SELECT count(*) FROM sqlite_schema");
    const copy = this.#copy + RAW;
    await backup(view, copy, { rate: 1000 });
    view.close();
    // The application's preloaded modules must not run again.
    const thread = new Worker(new URL("./export-thread.js", import.meta.url), {
      workerData: { copy, target: this.#copy },
      execArgv: [],
      env: { ...process.env, NODE_OPTIONS: "" },
    });
    await once(thread, "exit");
    await rm(copy);
  }
}
