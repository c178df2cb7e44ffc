import { join } from "node:path";
import { BROKEN_SUFFIX } from "../directory/log-directory.ts";
import type { FileSystem } from "../fs/file-system.ts";

/**
 * Renames a file or directory that recovery could not read completely to `<name>.<number>.broken`, durably, and returns the
 * new path. Earlier copies stay, except that only the newest `limit` files are kept.
 */
export async function keepBrokenFile(
  fileSystem: FileSystem,
  directory: string,
  name: string,
  limit = Infinity,
): Promise<string> {
  const pathOf = (number: number): string => join(directory, `${name}.${number}${BROKEN_SUFFIX}`);
  const numbers = (await fileSystem.list(directory))
    .filter((each) => each.startsWith(`${name}.`) && each.endsWith(BROKEN_SUFFIX))
    .map((each) => each.slice(name.length + 1, -BROKEN_SUFFIX.length))
    .filter((digits) => /^[1-9]\d*$/.test(digits))
    .map(Number)
    .toSorted((a, b) => b - a);
  const path = pathOf((numbers[0] ?? 0) + 1);
  await fileSystem.rename(join(directory, name), path);
  for (const number of numbers.slice(limit - 1)) {
    await fileSystem.remove(pathOf(number));
  }
  await fileSystem.syncDirectory(directory);
  return path;
}
