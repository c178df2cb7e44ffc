import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { settled, unlessMissing } from "@dt/codec/internal";
import type { EntryBatch, LogBase, RaftLog, SnapshotMeta, Write } from "@dt/raft";
import { DataDirectory, nodeFileSystem, type DataDirectoryOptions } from "@dt/raft-log-file";
import { keepRestored, type GroupEntry } from "@dt/server";
import { CliError, usageError, fileError } from "../cli-error.ts";
import { storeSnapshot } from "../snapshot/snapshot-file.ts";

/** Throws DT_CLI_USAGE for a directory that holds something. */
export async function checkNew(path: string): Promise<void> {
  const names = await unlessMissing(() => readdir(path)).catch((cause: unknown) => {
    throw fileError(path, cause);
  });
  if (names !== null && names.length > 0) {
    const message = `${path} is not empty: a backup is restored into a new directory`;
    throw usageError(message);
  }
}

/** A snapshot, or entries that continue what came before. */
export type NewPart =
  | { readonly meta: Omit<SnapshotMeta, "byteLength">; readonly content: AsyncIterable<Buffer> }
  | { readonly batches: readonly EntryBatch[] };

/** A group that a new node begins with. */
export interface NewGroupData {
  readonly groupId: number;
  /** Of the group that it comes from. */
  readonly level: number;
  /** Of its newest entry. */
  readonly term: number;
  /** In the order of the log. Without entries, the node has the log continue the snapshot when it starts. */
  readonly parts: AsyncIterable<NewPart>;
  /** Null for the configuration tree. */
  readonly entry: GroupEntry | null;
}

/** Makes a data directory that begins with snapshots; it is there whole or not at all. */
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
      const reason = `${cause.message}; if it is a mount point, name a directory in it`;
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
