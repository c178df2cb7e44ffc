import { join } from "node:path";
import { readSmallFile, removeIfThere, writeSmallFile } from "../file-io.ts";
import type { FileSystem } from "../file-system.ts";
import { LogError } from "../log-error.ts";

const NAME = "damaged";

/** Where acknowledged bytes of a group are gone for good. */
export interface DamagedPlace {
  readonly file: string;
  readonly offset: number;
  readonly index: number;
  /** What is left is good, and it is not known how many entries are missing behind it. */
  readonly isEndLost?: boolean;
}

/** Where a log lost what stood behind its last entry. */
export type LostEnd = Pick<DamagedPlace, "file" | "offset">;

/**
 * Leaves a mark in a group's directory: its log must not be opened, although what is left of it looks like
 * a torn end. The mark goes with the directory, when the replica is restored from its peers.
 */
export async function markDamage(
  fileSystem: FileSystem,
  groupDirectory: string,
  place: DamagedPlace,
): Promise<void> {
  if ((await readMark(fileSystem, groupDirectory)) !== null) {
    return;
  }
  const content = Buffer.from(`${JSON.stringify(place)}\n`);
  await writeSmallFile(fileSystem, groupDirectory, NAME, content);
}

/** Throws DT_LOG_CORRUPT for a group with a mark, unless it is for the end of its log. */
export async function requireUnmarked(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<void> {
  const place = await readMark(fileSystem, groupDirectory);
  if (place !== null && place.isEndLost !== true) {
    throw markError(place);
  }
}

export function markError({ file, offset, index }: DamagedPlace): LogError {
  const reason = "acknowledged bytes are damaged here and in the journal";
  return new LogError({ code: "DT_LOG_CORRUPT", reason, file, offset, index });
}

export async function removeMark(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  await removeIfThere(fileSystem, join(groupDirectory, NAME));
  await fileSystem.syncDirectory(groupDirectory);
}

/** Null for a group without one. */
export async function readMark(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<DamagedPlace | null> {
  const path = join(groupDirectory, NAME);
  const content = await readSmallFile(fileSystem, path);
  return content === null ? null : parse(content.toString(), path);
}

/** The mark counts whatever is in it. */
function parse(text: string, path: string): DamagedPlace {
  try {
    const { file, offset, index, isEndLost } = JSON.parse(text) as Partial<DamagedPlace>;
    const place = { file: file ?? path, offset: offset ?? 0, index: index ?? 0 };
    return isEndLost === true ? { ...place, isEndLost } : place;
  } catch {
    return { file: path, offset: 0, index: 0 };
  }
}
