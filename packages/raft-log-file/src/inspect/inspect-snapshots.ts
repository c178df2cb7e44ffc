import { join } from "node:path";
import type { SnapshotMeta } from "@dt/raft";
import type { FileSystem } from "../fs/file-system.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import {
  dataPath,
  listSnapshots,
  snapshotsPath,
  type StoredSnapshot,
} from "../snapshot/snapshot-directory.ts";
import { SnapshotError, type SnapshotFault } from "../snapshot/snapshot-error.ts";
import { FileSnapshotReader } from "../snapshot/snapshot-reader.ts";
import { requireIdentity } from "./read-only-view.ts";

/** A stored snapshot and its location. */
interface InspectedSnapshot {
  readonly groupId: number;
  readonly meta: SnapshotMeta;
  /** The snapshot's own directory. */
  readonly path: string;
}

/** The result of `inspectSnapshots`. */
export interface SnapshotInspection {
  /** By group, newest first. */
  readonly snapshots: readonly InspectedSnapshot[];
  /** Directories with an invalid `meta` file or the wrong size. */
  readonly damaged: readonly string[];
  /** Snapshots that were incomplete or being removed. The next open deletes them. */
  readonly leftovers: readonly string[];
}

const CHUNK_BYTES = 1 << 20;

/**
 * Lists the snapshots of every group in a data directory. Read-only, and needs no lock. Throws
 * DT_LOG_IO or the errors of `readIdentity`.
 */
export async function inspectSnapshots(
  dataDirectory: string,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<SnapshotInspection> {
  const snapshots: InspectedSnapshot[] = [];
  const damaged: string[] = [];
  const leftovers: string[] = [];
  for (const [groupId, listing] of await listings(dataDirectory, fileSystem)) {
    snapshots.push(...listing.finished.map(({ meta, path }) => ({ groupId, meta, path })));
    damaged.push(...listing.damaged);
    leftovers.push(...listing.leftovers);
  }
  return { snapshots, damaged, leftovers };
}

/** Yields the contents of a snapshot, verifying each block. Throws DT_SNAPSHOT_NOT_FOUND or DT_SNAPSHOT_DAMAGED. */
export async function* readStoredSnapshot(
  dataDirectory: string,
  groupId: number,
  id: string,
  fileSystem: FileSystem = nodeFileSystem,
): AsyncGenerator<Buffer, void> {
  const listing = (await listings(dataDirectory, fileSystem)).get(groupId);
  const snapshot = listing?.finished.find(({ meta }) => meta.id === id);
  if (snapshot === undefined) {
    throw new SnapshotError({ code: "DT_SNAPSHOT_NOT_FOUND", id });
  }
  yield* contentOf(snapshot, fileSystem);
}

/** Reads a whole snapshot and returns its fault, or null if it is intact. `onBytes` receives the size of each chunk. */
export async function verifySnapshot(
  dataDirectory: string,
  groupId: number,
  id: string,
  onBytes: (bytes: number) => void = () => {},
  fileSystem: FileSystem = nodeFileSystem,
): Promise<SnapshotFault | null> {
  try {
    for await (const chunk of readStoredSnapshot(dataDirectory, groupId, id, fileSystem)) {
      onBytes(chunk.length);
    }
    return null;
  } catch (error) {
    if (error instanceof SnapshotError) {
      return error.fault;
    }
    throw error;
  }
}

async function* contentOf(
  snapshot: StoredSnapshot,
  fileSystem: FileSystem,
): AsyncGenerator<Buffer, void> {
  const file = await fileSystem.open(dataPath(snapshot.path), "read");
  const reader = new FileSnapshotReader(snapshot, file, () => {});
  try {
    for (let at = 0; at < snapshot.meta.byteLength; at += CHUNK_BYTES) {
      yield await reader.read(at, CHUNK_BYTES);
    }
  } finally {
    await reader.close();
  }
}

async function listings(dataDirectory: string, fileSystem: FileSystem) {
  const identity = await requireIdentity(dataDirectory, fileSystem);
  const found = new Map<number, Awaited<ReturnType<typeof listSnapshots>>>();
  const names = await fileSystem.list(dataDirectory);
  const groupIds = names.filter((name) => /^\d+$/.test(name)).map(Number);
  for (const groupId of groupIds.toSorted((a, b) => a - b)) {
    const path = snapshotsPath(join(dataDirectory, String(groupId)));
    const owner = { groupId, storeId: identity.storeId };
    found.set(groupId, await listSnapshots(fileSystem, path, owner));
  }
  return found;
}
