import { createReadStream, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import type { DatabaseSync } from "node:sqlite";
import { MethodError, VERSION } from "../errors.ts";
import { loadSqlite } from "./connection.ts";

/** A snapshot is this byte and a SQLite file. */
const FORMAT = 1;
/** The pages that one job of the thread pool copies. */
const COPY = { rate: 1000 };
/** Each chunk costs a job of the thread pool and a turn of the event loop. */
const READ = { highWaterMark: 256 << 10 };

/** Deletes the copies that a crash has left. */
export function removeCopies(path: string): void {
  removeFiles(`${path}.out`);
  removeFiles(`${path}.in`);
}

/**
 * Streams the database file as of the first chunk. Copying pages preserves what copying rows would not, such as rowids and
 * full-text indexes. The copy needs as much disk space as the database.
 */
export async function* streamDatabase(
  path: string,
  copy: string = `${path}.out`,
): AsyncGenerator<Buffer> {
  const { DatabaseSync, backup } = loadSqlite();
  const view = new DatabaseSync(path, { readOnly: true });
  try {
    view.exec("BEGIN; SELECT count(*) FROM sqlite_schema");
    // Writes resume with the first chunk. The transaction keeps its view meanwhile.
    yield Buffer.of(FORMAT);
    await backup(view, copy, COPY);
    view.close();
    yield* createReadStream(copy, READ) as AsyncIterable<Buffer>;
  } finally {
    view[Symbol.dispose]();
    removeFiles(copy);
  }
}

/** Replaces the database with a snapshot in one transaction. `prepare` may change the received copy first, or throw. */
export async function restoreDatabase(
  path: string,
  chunks: AsyncIterable<Buffer>,
  prepare: (received: DatabaseSync) => void,
): Promise<void> {
  const { DatabaseSync, backup } = loadSqlite();
  const copy = `${path}.in`;
  try {
    await writeFile(copy, withoutFormat(chunks));
    const received = new DatabaseSync(copy);
    try {
      received.exec("PRAGMA synchronous = OFF");
      prepare(received);
      await backup(received, path, COPY);
    } finally {
      received.close();
    }
  } finally {
    removeFiles(copy);
  }
}

async function* withoutFormat(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const chunk of chunks) {
    if (isFirst && chunk[0] !== FORMAT) {
      throw new MethodError(VERSION, `the snapshot has the unknown format ${chunk[0]}`);
    }
    yield chunk.subarray(isFirst ? 1 : 0);
    isFirst = false;
  }
}

function removeFiles(path: string): void {
  for (const suffix of ["", "-wal", "-shm", "-journal"]) {
    rmSync(path + suffix, { force: true });
  }
}
