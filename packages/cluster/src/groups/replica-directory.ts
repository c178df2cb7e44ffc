import { closeSync, existsSync, fsyncSync, mkdirSync, openSync } from "node:fs";
import { dirname, join } from "node:path";
import { nodeFileSystem, type DataDirectory, type FileSystem } from "@dt/raft-log-file";
import { backgroundOf, removeTree } from "@dt/raft-log-file/internal";

/** The folder in a group's directory that holds the files of its kind. */
export const STATE_FOLDER = "state";

/** The path has the incarnation, because earlier versions of dt leave the folder behind when they remove a group. */
export function replicaDirectory(dataDir: string, groupId: number, incarnation: number): string {
  return join(dataDir, String(groupId), STATE_FOLDER, String(incarnation));
}

/** Durably creates a `replicaDirectory`. Synchronous, because a kind is. */
export function makeReplicaDirectory(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  for (const parent of [dirname(path), dirname(dirname(path))]) {
    const descriptor = openSync(parent, "r");
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}

/** Durably deletes the directories of all incarnations of a group. Idempotent. */
export async function removeReplicaDirectories(
  data: DataDirectory,
  groupId: number,
): Promise<void> {
  const path = join(data.path, String(groupId), STATE_FOLDER);
  await removeDurably(data.fileSystem, path);
  // A kind opens its files by path, so they are local even if the node's file system is not.
  if (existsSync(path)) {
    await removeDurably(nodeFileSystem, path);
  }
}

async function removeDurably(fileSystem: FileSystem, path: string): Promise<void> {
  if (await removeTree(fileSystem, path)) {
    await backgroundOf(fileSystem).syncDirectory(dirname(path));
  }
}

/** Copies `node` and adds `directory`. It is not enumerable, so that spreading or logging the result creates nothing. */
export function withDirectory<N extends object>(
  node: N,
  get: () => string,
): N & { readonly directory: string } {
  return Object.defineProperty({ ...node }, "directory", { get }) as N & { directory: string };
}
