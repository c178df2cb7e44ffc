import { basename, join } from "node:path";
import { errorCodeOf, unlessMissing } from "@dt/codec/internal";
import type { SnapshotMeta } from "@dt/raft";
import { isUnreadable } from "@dt/raft/internal";
import { checkIdentity, type LogIdentity } from "../format/log-identity.ts";
import { blockSeed, dataFileBytes } from "../format/snapshot-block.ts";
import { decodeSnapshotMeta } from "../format/snapshot-meta.ts";
import { withFile, readToEnd } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";

/** A finished snapshot, `<snapshot>/<index, 20 digits>-<generation>/`. */
export interface StoredSnapshot {
  readonly meta: SnapshotMeta;
  readonly path: string;
  /** Incremented for each snapshot. Of two snapshots with the same id, the higher generation wins. */
  readonly generation: number;
  /** The seed of its block checksums. */
  readonly seed: number;
}

const NAME = /^(\d{20})-(\d+)$/;
const UNFINISHED_SUFFIX = ".tmp";

export function snapshotsPath(groupDirectory: string): string {
  return join(groupDirectory, "snapshot");
}

export function snapshotName(index: number, generation: number): string {
  return `${String(index).padStart(20, "0")}-${generation}`;
}

export function unfinishedPath(path: string): string {
  return `${path}${UNFINISHED_SUFFIX}`;
}

export function metaPath(path: string): string {
  return join(path, "meta");
}

export function dataPath(path: string): string {
  return join(path, "data");
}

/** The contents of a group's snapshot directory. */
export interface SnapshotListing {
  /** Newest first, by index and then by generation. Includes duplicates of an id. */
  readonly finished: readonly StoredSnapshot[];
  /** Paths with an invalid or unreadable `meta` file or the wrong size. They are kept until a newer snapshot is finished. */
  readonly damaged: readonly string[];
  /** Paths of snapshots that were incomplete or being removed. */
  readonly leftovers: readonly string[];
  readonly highestGeneration: number;
}

/** Whether a group has finished snapshots, intact or not. */
export async function hasSnapshots(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<boolean> {
  return (await namesIn(fileSystem, snapshotsPath(groupDirectory))).some((name) => NAME.test(name));
}

/** Throws DT_LOG_FORMAT and DT_LOG_FOREIGN_FILE. Changes nothing. */
export async function listSnapshots(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
): Promise<SnapshotListing> {
  const finished: StoredSnapshot[] = [];
  const damaged: string[] = [];
  const leftovers: string[] = [];
  let highestGeneration = 0;
  for (const name of await namesIn(fileSystem, directory)) {
    const path = join(directory, name);
    const isUnfinished = name.endsWith(UNFINISHED_SUFFIX);
    const match = NAME.exec(isUnfinished ? name.slice(0, -UNFINISHED_SUFFIX.length) : name);
    if (match === null) {
      continue;
    }
    const generation = Number(match[2]);
    highestGeneration = Math.max(highestGeneration, generation);
    if (isUnfinished) {
      leftovers.push(path);
      continue;
    }
    const stored = await readStored(fileSystem, path, identity).catch((error: Error) =>
      isUnreadable(error) ? null : Promise.reject(error),
    );
    if (stored === null) {
      damaged.push(path);
    } else {
      finished.push({ ...stored, path, generation });
    }
  }
  finished.sort(newestFirst);
  return { finished, damaged, leftovers, highestGeneration };
}

export function newestFirst(a: StoredSnapshot, b: StoredSnapshot): number {
  return b.meta.index - a.meta.index || b.generation - a.generation;
}

/** Removes all finished and unfinished snapshots of a group. Each one disappears atomically. */
export async function removeSnapshots(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<void> {
  const directory = snapshotsPath(groupDirectory);
  const names = (await namesIn(fileSystem, directory)).map((name) => join(directory, name));
  for (const path of names.filter((name) => name.endsWith(UNFINISHED_SUFFIX))) {
    await removeUnfinished(fileSystem, path);
  }
  const finished = names.filter((path) => NAME.test(basename(path)));
  for (const path of finished) {
    await fileSystem.rename(path, unfinishedPath(path));
  }
  if (finished.length > 0) {
    await fileSystem.syncDirectory(directory);
  }
  for (const path of finished) {
    await removeUnfinished(fileSystem, unfinishedPath(path));
  }
  // A removed replica is not opened again, so nothing would delete the files that a power loss brings back.
  if (names.length > 0) {
    await fileSystem.syncDirectory(directory);
  }
}

/** Removes a snapshot directory that has its temporary name. */
export async function removeUnfinished(fileSystem: FileSystem, path: string): Promise<void> {
  for (const name of await namesIn(fileSystem, path)) {
    await fileSystem.remove(join(path, name));
  }
  await fileSystem.removeDirectory(path);
}

async function namesIn(fileSystem: FileSystem, path: string): Promise<string[]> {
  return (await unlessMissing(() => fileSystem.list(path))) ?? [];
}

/** Returns null for an unusable snapshot. */
export async function readStored(
  fileSystem: FileSystem,
  path: string,
  identity: LogIdentity,
): Promise<Pick<StoredSnapshot, "meta" | "seed"> | null> {
  const bytes = await readWhole(fileSystem, metaPath(path));
  const stored = bytes === null ? null : decodeSnapshotMeta(bytes, metaPath(path));
  if (stored === null) {
    return null;
  }
  checkIdentity(metaPath(path), identity, stored);
  const size = await sizeOf(fileSystem, dataPath(path));
  const { meta, salt } = stored;
  return size === dataFileBytes(meta.byteLength) ? { meta, seed: blockSeed(salt) } : null;
}

/** Returns null if the file is missing. */
function readWhole(fileSystem: FileSystem, path: string): Promise<Buffer | null> {
  return ifThere(fileSystem, path, readToEnd);
}

function sizeOf(fileSystem: FileSystem, path: string): Promise<number | null> {
  return ifThere(fileSystem, path, (file) => file.size());
}

async function ifThere<T>(
  fileSystem: FileSystem,
  path: string,
  use: (file: StoredFile) => Promise<T>,
): Promise<T | null> {
  try {
    return await withFile(fileSystem, path, use);
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT" || errorCodeOf(error) === "ENOTDIR") {
      return null;
    }
    throw error;
  }
}
