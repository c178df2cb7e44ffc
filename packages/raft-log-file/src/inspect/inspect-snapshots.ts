import { join } from "node:path";
import type { FileSystem } from "../fs/file-system.ts";
import {
  dataPath,
  listSnapshots,
  snapshotsPath,
  type StoredSnapshot,
} from "../snapshot/snapshot-directory.ts";
import { FileSnapshotReader } from "../snapshot/snapshot-reader.ts";
import { requireIdentity } from "./read-only-view.ts";

const CHUNK_BYTES = 1 << 20;

/**
 * Yields the contents of each stored snapshot of a group, newest first. Read-only, and needs no lock. Throws DT_LOG_IO or the
 * errors of `readIdentity`. Reading a corrupt block throws DT_SNAPSHOT_DAMAGED.
 */
export async function* readStoredSnapshots(
  dataDirectory: string,
  groupId: number,
  fileSystem: FileSystem,
): AsyncGenerator<AsyncGenerator<Buffer, void>, void> {
  const { storeId } = await requireIdentity(dataDirectory, fileSystem);
  const path = snapshotsPath(join(dataDirectory, String(groupId)));
  const { finished } = await listSnapshots(fileSystem, path, { groupId, storeId });
  yield* finished.map((snapshot) => contentOf(snapshot, fileSystem));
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
