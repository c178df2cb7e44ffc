import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { settled, unlessMissing } from "@dt/codec/internal";
import type { EntryBatch, LogBase, RaftLog, SnapshotMeta, Write } from "@dt/raft";
import { DataDirectory, nodeFileSystem, type DataDirectoryOptions } from "@dt/raft-log-file";
import { keepRestored, type GroupEntry } from "@dt/server";
import { CliError, usageError, fileError } from "../cli-error.ts";
import { storeSnapshot } from "../snapshot/snapshot-file.ts";

/** Throws DT_CLI_USAGE if the directory is not empty. */
export async function checkNew(path: string): Promise<void> {
  const names = await unlessMissing(() => readdir(path)).catch((cause: unknown) => {
    throw fileError(path, cause);
  });
  if (names !== null && names.length > 0) {
    const message = `${path} is not empty: restore the backup into a new directory`;
    throw usageError(message);
  }
}

/** A snapshot, or entries that follow the previous part. */
export type NewPart =
  | { readonly meta: Omit<SnapshotMeta, "byteLength">; readonly content: AsyncIterable<Buffer> }
  | { readonly batches: readonly EntryBatch[] };

/** The initial data of one group on a new node. */
export interface NewGroupData {
  readonly groupId: number;
  /** Feature level of the source group. */
  readonly level: number;
  /** Term of the last entry. */
  readonly term: number;
  /** In log order. If there are no entries, the node resets its log to the snapshot at startup. */
  readonly parts: AsyncIterable<NewPart>;
  /** Null for the config group. */
  readonly entry: GroupEntry | null;
}

/** Atomically creates a data directory from the groups' snapshots and entries. */
export async function makeDataDirectory(
  options: DataDirectoryOptions,
  groups: readonly NewGroupData[],
): Promise<void> {
  const { path } = options;
  const temporary = `${path}.restoring`;
  await rm(temporary, { recursive: true, force: true });
  try {
    await mkdir(dirname(path), { recursive: true });
    const data = await DataDirectory.open({ ...options, path: temporary });
    try {
      await data.raiseLevel(Math.max(...groups.map(({ level }) => level)));
      for (const group of groups) {
        await fill(data, group);
      }
    } finally {
      await data.close();
    }
    await rename(temporary, path).catch((cause: Error) => {
      const reason = `${cause.message}; if it is a mount point, use a subdirectory`;
      throw new CliError({ code: "DT_CLI_FILE", file: path, reason }, { cause });
    });
    await nodeFileSystem.syncDirectory(dirname(path));
  } finally {
    await rm(temporary, { recursive: true, force: true });
  }
}

async function fill(
  data: DataDirectory,
  { groupId, parts, entry, term }: NewGroupData,
): Promise<void> {
  if (entry !== null) {
    await keepRestored(data, groupId, entry);
  }
  const log = data.log(groupId);
  if (entry !== null) {
    log.setIncarnation(entry.incarnation);
  }
  await log.open();
  const snapshots = data.snapshots(groupId);
  await snapshots.open();
  let start: LogBase | null = null;
  let sequence = 0;
  for await (const part of parts) {
    if ("meta" in part) {
      await storeSnapshot(snapshots, part.meta, part.content);
      start = sequence === 0 ? part.meta : null;
    } else {
      const hardState = sequence === 0 ? { term, vote: 0, commitIndex: 0 } : null;
      const io = { term, sequence: sequence++ };
      await append(log, { io, hardState, reset: start, truncateFrom: 0, batches: part.batches });
      start = null;
    }
  }
  await Promise.all([log.close(), snapshots.close()]);
}

function append(log: RaftLog, write: Write): Promise<void> {
  return settled((done) => log.write(write, done));
}
