import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { adoptCopy, isCopy } from "../directory/adopt-copy.ts";
import { DataDirectory, type DataDirectoryDeps } from "../directory/data-directory.ts";
import { type Identity, readIdentity } from "../directory/identity-file.ts";
import { hintPath, listSegments, segmentsPath } from "../directory/log-directory.ts";
import { removeIfThere } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { CopyOnWriteFileSystem } from "./copy-on-write.ts";
import { lockOwner } from "./lock-owner.ts";

/** A data directory after its start-up recovery, with every change kept in memory. */
export interface ReadOnlyView extends AsyncDisposable {
  /** Its logs and snapshot stores work as usual, writes included. */
  readonly data: DataDirectory;
  /** The files as `data` sees them. */
  readonly fileSystem: FileSystem;
  close(): Promise<void>;
}

/**
 * Opens the data directory of a stopped node without changing or locking it. The recovery of `DataDirectory.open`
 * runs in memory, so the logs include the entries that a crash left in the journal or in bundles. Opening a log
 * verifies all of its entries. A copy of a directory is accepted. Throws DT_LOG_IN_USE while the node runs,
 * DT_LOG_IO if the path is not a data directory, and the errors of `DataDirectory.open`.
 */
export async function openReadOnly(
  path: string,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<ReadOnlyView> {
  const pid = fileSystem === nodeFileSystem ? await lockOwner(path) : null;
  if (pid !== null) {
    throw new LogError({ code: "DT_LOG_IN_USE", directory: path, pid });
  }
  const view = await openInMemory(path, fileSystem);
  for (const groupId of await view.data.groups()) {
    await removeHints(view.fileSystem, join(path, String(groupId)));
  }
  return view;
}

/** Like `openReadOnly`, but the node may be running, and logs trust their index hints. */
export async function openInMemory(path: string, base: FileSystem): Promise<ReadOnlyView> {
  const fileSystem = new CopyOnWriteFileSystem(base);
  const deps: DataDirectoryDeps = {
    fileSystem,
    lock: () => Promise.resolve({ release: () => Promise.resolve() }),
  };
  const { clusterId, nodeId } = await requireIdentity(path, base);
  if (await isCopy(path, base)) {
    await adoptCopy(path, { fileSystem: deps.fileSystem, lock: deps.lock });
  }
  const data = await DataDirectory.open({ path, clusterId, nodeId }, deps);
  const close = (): Promise<void> => data.close();
  return { data, fileSystem, close, [Symbol.asyncDispose]: close };
}

/** Makes the next open of a log read every entry. That open rewrites the index hints unless it finds corruption. */
export async function removeHints(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  const path = segmentsPath(groupDirectory);
  const listing = await unlessMissing(() => listSegments(fileSystem, path));
  // A hint of the last segment stays: it shows that a later segment was lost.
  for (const name of listing?.segments.slice(0, -1) ?? []) {
    await removeIfThere(fileSystem, hintPath(join(path, name)));
  }
}

/** Throws DT_LOG_IO if the path is not a data directory. */
export async function requireIdentity(path: string, fileSystem: FileSystem): Promise<Identity> {
  const identity = await readIdentity(fileSystem, path);
  if (identity === null) {
    throw new LogError({ code: "DT_LOG_IO", file: path, operation: "identify" });
  }
  return identity;
}
