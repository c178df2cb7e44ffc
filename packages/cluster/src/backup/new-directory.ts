import { mkdir, rename } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { settled, unlessMissing } from "@dt/codec/internal";
import type { EntryBatch, LogBase, Member, SnapshotMeta } from "@dt/raft";
import { DataDirectory, nodeFileSystem, type DataDirectoryOptions } from "@dt/raft-log-file";
import { removeTree, type DirectoryLog } from "@dt/raft-log-file/internal";
import { argumentError, fileError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { keepRestored } from "./restored-groups.ts";
import { storeSnapshot, type SavedHead } from "./snapshot-file.ts";

/** Each group waits for several syncs. */
const CONCURRENT_GROUPS = 16;
/** What a file system puts on a new volume. */
const VOLUME_NAMES: readonly string[] = ["lost+found", ".snapshot", ".zfs"];
/** A server of 0.6.0 with `node.id: auto` wrote this file before it had data. */
const DISCOVERY_FILE = "discovery";
/** Inside an existing directory, the data is written here first. */
const STAGING = ".restoring";
/** A node does not start on data without this file. */
const IDENTITY = "identity";
/** The names that a restore moves out of `STAGING` before the identity. */
const MOVED_NAME = /^(LOCK|peers|journal-(0|1|life)|[1-9]\d*)$/u;

/**
 * Throws DT_SERVER_ARGUMENT if the directory is not empty. Returns what an interrupted restore has left
 * beside its staging directory, or null if the directory does not exist.
 */
export async function checkNew(path: string): Promise<string[] | null> {
  const list = (directory: string): Promise<string[] | null> =>
    unlessMissing(() => nodeFileSystem.list(directory)).catch((cause: unknown) => {
      throw fileError(directory, cause);
    });
  const all = await list(path);
  if (all === null) {
    return null;
  }
  const ignored = [STAGING, DISCOVERY_FILE, `${DISCOVERY_FILE}.tmp`, ...VOLUME_NAMES];
  const names = all.filter((name) => !ignored.includes(name));
  const wasInterrupted = (await list(join(path, STAGING)))?.includes(IDENTITY) === true;
  if (!names.every((name) => wasInterrupted && MOVED_NAME.test(name))) {
    throw argumentError(`${path} is not empty: restore the backup into a new directory`);
  }
  return names;
}

/** A snapshot, the start of the log (no content), or entries that follow the previous part. */
export type NewPart =
  | { readonly meta: Omit<SnapshotMeta, "byteLength">; readonly content?: AsyncIterable<Buffer> }
  | { readonly batches: readonly EntryBatch[] };

/** The initial data of one group on a new node. */
export interface NewGroupData {
  readonly groupId: number;
  /** Feature level of the source group. */
  readonly level: number;
  /** The term in which the group starts. */
  readonly term: number;
  /** In log order. If there are no entries, the node resets its log to the snapshot at startup. */
  readonly parts: AsyncIterable<NewPart>;
  /** Null for the config group. */
  readonly entry: GroupEntry | null;
  /** The initial members. Empty if `parts` has a configuration. */
  readonly began: readonly Member[];
  /** See `SavedHead.commit`. */
  readonly commit: SavedHead["commit"];
}

/** Creates a data directory from the groups' snapshots and entries. No node can start on a partial result. */
export async function makeDataDirectory(
  options: DataDirectoryOptions,
  groups: readonly NewGroupData[],
): Promise<void> {
  const { path } = options;
  const leftovers = await checkNew(path);
  for (const name of leftovers ?? []) {
    await removeTree(nodeFileSystem, join(path, name));
  }
  // An existing directory may be a mount point, which a rename can neither replace nor cross.
  const staging = leftovers === null ? `${path}${STAGING}` : join(path, STAGING);
  await removeTree(nodeFileSystem, staging);
  try {
    await makeParents(path);
    const data = await DataDirectory.open({ ...options, path: staging });
    try {
      await data.raiseLevel(Math.max(...groups.map(({ level }) => level)));
      await fillAll(data, groups);
    } finally {
      await data.close();
    }
    // A node may have been started on the directory meanwhile.
    await checkNew(path);
  } catch (error) {
    await removeTree(nodeFileSystem, staging);
    throw error;
  }
  try {
    await (leftovers === null ? nodeFileSystem.rename(staging, path) : moveContent(staging, path));
    await nodeFileSystem.syncDirectory(dirname(staging));
  } catch (cause) {
    throw fileError(path, cause);
  }
}

/** A power loss must not remove a new parent, and the data with it. */
async function makeParents(path: string): Promise<void> {
  const parent = dirname(resolve(path));
  const first = await mkdir(parent, { recursive: true });
  for (let made = parent; first !== undefined && made.startsWith(first); made = dirname(made)) {
    await nodeFileSystem.syncDirectory(dirname(made));
  }
}

/** Moves the identity last, after the other moves are durable. A `FileSystem` cannot rename across directories. */
async function moveContent(from: string, to: string): Promise<void> {
  for (const name of await nodeFileSystem.list(from)) {
    if (name !== IDENTITY) {
      await rename(join(from, name), join(to, name));
    }
  }
  await nodeFileSystem.syncDirectory(to);
  await rename(join(from, IDENTITY), join(to, IDENTITY));
  await removeTree(nodeFileSystem, from);
}

/** After a failure, it starts no other group, and waits for those in progress. */
async function fillAll(data: DataDirectory, groups: readonly NewGroupData[]): Promise<void> {
  const left = groups.toReversed();
  const errors: unknown[] = [];
  const work = async (): Promise<void> => {
    for (let group; errors.length === 0 && (group = left.pop()) !== undefined;) {
      await fill(data, group).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_GROUPS }, work));
  if (errors.length > 0) {
    throw errors[0];
  }
}

async function fill(
  data: DataDirectory,
  { groupId, parts, entry, term, began, commit }: NewGroupData,
): Promise<void> {
  if (entry !== null) {
    await keepRestored(data, groupId, entry, began);
  }
  const log = data.log(groupId) as DirectoryLog;
  if (entry !== null) {
    log.setIncarnation(entry.incarnation);
  }
  await log.open();
  const snapshots = data.snapshots(groupId);
  await snapshots.open();
  let start: LogBase | null = null;
  let sequence = 0;
  const write = (reset: LogBase | null, batches: readonly EntryBatch[]): Promise<void> => {
    const hardState = sequence === 0 ? { term, vote: 0, commitIndex: 0 } : null;
    const io = { term, sequence: sequence++ };
    return settled((done) => log.write({ io, hardState, reset, truncateFrom: 0, batches }, done));
  };
  for await (const part of parts) {
    if ("meta" in part) {
      if (part.content !== undefined) {
        await storeSnapshot(snapshots, part.meta, part.content);
      }
      start = sequence === 0 ? part.meta : null;
    } else {
      await write(start, part.batches);
      start = null;
    }
  }
  if (start !== null && start.term < term) {
    await write(null, []);
  }
  if (commit !== undefined) {
    log.keepHeardCommit({ index: 0, term: 0, own: commit });
  }
  await Promise.all([log.close(), snapshots.close()]);
}
