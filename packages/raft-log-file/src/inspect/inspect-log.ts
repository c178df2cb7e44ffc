import { basename, dirname, resolve } from "node:path";
import type { EntryBatch } from "@dt/raft";
import {
  RECORD_HEADER_BYTES,
  recordBizType,
  recordHeaderCrc,
  recordLength,
  recordTimestamp,
  recordType,
  storedBytes,
} from "@dt/raft/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { durableFiles } from "./durable-files.ts";
import { scanLog } from "./scan-log.ts";

/** A stored log entry and its location. */
export interface InspectedRecord {
  readonly file: string;
  /** The offset of the record header in the file. */
  readonly offset: number;
  readonly index: number;
  readonly term: number;
  /** An `EntryType`. It may be one that this version does not know. */
  readonly type: number;
  readonly bizType: number;
  /** The leader's wall clock, in milliseconds since the epoch. */
  readonly timestampMs: number;
  readonly chain: number;
  /** A view that stays valid after the iteration advances. */
  readonly payload: Buffer;
}

/**
 * Yields and verifies every record of the group in `directory` (`<data>/<group id>`), in order. Read-only,
 * and needs no lock. On the local file system, it includes entries that are only in the journal or in
 * bundles, at the location that recovery would give them. Throws DT_LOG_CORRUPT after the last valid record
 * if later ones are corrupt or missing.
 *
 * It runs crash recovery in memory, and needs as much memory as that recovery would write. So do
 * `verifyLogs` and `planRepair`.
 */
export async function* inspectLog(
  directory: string,
  fileSystem: FileSystem = nodeFileSystem,
): AsyncGenerator<InspectedRecord, void> {
  const groupId = Number(basename(resolve(directory)));
  const files = await durableFiles(fileSystem, dirname(resolve(directory)), groupId);
  for await (const { file, offset, batch } of scanLog(files.fileSystem, directory)) {
    yield* recordsOf(file, offset, batch);
  }
  const error = files.errorOf(groupId);
  if (error !== null) {
    throw error;
  }
}

function* recordsOf(file: string, offset: number, batch: EntryBatch): Generator<InspectedRecord> {
  const { bytes, term } = batch;
  let at = 0;
  for (let index = batch.firstIndex; index <= batch.lastIndex; index++) {
    const length = recordLength(bytes, at);
    yield {
      file,
      offset: offset + at,
      index,
      term,
      type: recordType(bytes, at),
      bizType: recordBizType(bytes, at),
      timestampMs: recordTimestamp(bytes, at),
      chain: recordHeaderCrc(bytes, at),
      payload: bytes.subarray(at + RECORD_HEADER_BYTES, at + length),
    };
    at += storedBytes(length);
  }
}
