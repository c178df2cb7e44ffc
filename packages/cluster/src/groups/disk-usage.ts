import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";

const BLOCK_BYTES = 512;

/** The space that a file or directory takes on disk, like `du`. Files that disappear meanwhile count as 0. */
export async function diskUsage(path: string): Promise<number> {
  const found = await unlessMissing(() => lstat(path));
  const names = found?.isDirectory() === true ? await unlessMissing(() => readdir(path)) : null;
  let bytes = (found?.blocks ?? 0) * BLOCK_BYTES;
  // One at a time, because log writes share the thread pool.
  for (const name of names ?? []) {
    bytes += await diskUsage(join(path, name));
  }
  return bytes;
}
