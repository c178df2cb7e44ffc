import { join } from "node:path";
import { removeTree } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { CLUSTER_NAME } from "./cluster-file.ts";
import type { DataDirectoryDeps } from "./data-directory.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { readIdentity } from "./identity-file.ts";
import { readVotes } from "./stored-groups.ts";

/** What a node creates before it belongs to a cluster, apart from its identity and its lock. */
const BLANK_NAME = /^([1-9]\d*|reserve|journal-(0|1|life)|(members|moved)\.json)(\.tmp)?$/u;

/**
 * Deletes the files of a stopped node that has never belonged to a cluster, so that its directory can get another node id or a
 * backup. Returns false, and changes nothing, for any other directory. Rejects with DT_LOG_IN_USE while the node runs.
 */
export async function discardBlank(
  path: string,
  {
    fileSystem = nodeFileSystem,
    lock = (directory) => DirectoryLock.acquire(directory),
  }: Partial<DataDirectoryDeps> = {},
): Promise<boolean> {
  if (!(await isBlank(fileSystem, path))) {
    return false;
  }
  const held = await lock(path);
  try {
    if (!(await isBlank(fileSystem, path))) {
      return false;
    }
    for (const name of (await fileSystem.list(path)).filter((each) => BLANK_NAME.test(each))) {
      await removeTree(fileSystem, join(path, name));
    }
    // A directory with logs but no identity counts as corrupt.
    await fileSystem.syncDirectory(path);
    await fileSystem.remove(join(path, "identity"));
    await fileSystem.syncDirectory(path);
  } finally {
    await held.release();
  }
  await removeTree(fileSystem, join(path, "LOCK"));
  return true;
}

async function isBlank(fileSystem: FileSystem, path: string): Promise<boolean> {
  return (
    (await readIdentity(fileSystem, path))?.historyId === null &&
    (await fileSystem.list(path)).every((name) => name !== CLUSTER_NAME && name !== "peers") &&
    (await readVotes(fileSystem, path)) === "none"
  );
}
