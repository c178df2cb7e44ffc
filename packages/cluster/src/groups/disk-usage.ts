import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";

/** The space that a file or directory takes on disk, like `du`. */
export async function diskUsage(
  path: string,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<number> {
  return fileSystem.diskUsage?.(path) ?? nodeFileSystem.diskUsage?.(path) ?? 0;
}
