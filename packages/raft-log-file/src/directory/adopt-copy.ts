import { ANY } from "@dt/codec/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError, checker } from "../log-error.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import type { DataDirectoryDeps } from "./data-directory.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { readStoredIdentity, type StoredIdentity, writeIdentity } from "./identity-file.ts";

/** Exceeds the number of times the node can have started since the copy was taken. */
export const ADOPTED_STARTS: number = 1 << 16;

/** Returns whether a data directory is a copy. Read-only. Throws DT_LOG_IO if the path is not a data directory. */
export async function isCopy(
  dataDirectory: string,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<boolean> {
  const { madeAs, foundAs } = await requireStored(dataDirectory, fileSystem);
  return madeAs !== 0n && madeAs !== foundAs;
}

/**
 * Makes a copy of a data directory usable as the node's directory. Use it only if the original is permanently
 * gone, because two directories could vote twice. Votes and acknowledgments made after the copy are lost. In
 * a cluster, adopt a copy only if nothing was written since, or if all members are restored together. Throws
 * DT_LOG_IN_USE, DT_LOG_LOCK, DT_LOG_IO, DT_LOG_CORRUPT or DT_LOG_FORMAT.
 */
export async function adoptCopy(
  dataDirectory: string,
  deps: Pick<DataDirectoryDeps, "fileSystem" | "lock"> = {
    fileSystem: nodeFileSystem,
    lock: (path) => DirectoryLock.acquire(path),
  },
): Promise<void> {
  checker.checkOptions(deps, { fileSystem: ANY, lock: ANY });
  await requireStored(dataDirectory, deps.fileSystem);
  const lock = await deps.lock(dataDirectory);
  try {
    const stored = await requireStored(dataDirectory, deps.fileSystem);
    // Exceed every start number that the other members may have seen.
    const starts = stored.starts + ADOPTED_STARTS;
    await writeIdentity(deps.fileSystem, dataDirectory, { ...stored, starts, startIds: [] });
  } finally {
    await lock.release();
  }
}

async function requireStored(path: string, fileSystem: FileSystem): Promise<StoredIdentity> {
  const stored = await readStoredIdentity(fileSystem, path);
  if (stored === null) {
    throw new LogError({ code: "DT_LOG_IO", file: path, operation: "identify" });
  }
  return stored;
}
