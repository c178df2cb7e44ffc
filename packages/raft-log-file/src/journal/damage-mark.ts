import { join } from "node:path";
import { statusPath } from "../directory/log-directory.ts";
import { StatusFile, readableStatus } from "../directory/status-file.ts";
import { readSmallFile, removeIfThere, writeSmallFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";

const NAME = "damaged";

/** The location at which a group permanently lost acknowledged data. */
export interface DamagedPosition {
  readonly file: string;
  readonly offset: number;
  readonly index: number;
  /** The remaining entries are intact, and an unknown number of entries are missing after them. */
  readonly isEndLost?: boolean;
}

/** The location at which a log lost the entries after its last one. */
export type LostEnd = Pick<DamagedPosition, "file" | "offset">;

/**
 * Marks a group whose log lacks acknowledged entries although it looks complete. The marker is both a
 * file and a flag in the status, and either is sufficient. Pass `status` if the log is open.
 */
export async function markDamage(
  fileSystem: FileSystem,
  groupDirectory: string,
  damagedAt: DamagedPosition,
  status?: StatusFile,
): Promise<void> {
  if ((await readSmallFile(fileSystem, join(groupDirectory, NAME))) === null) {
    const content = Buffer.from(`${JSON.stringify(damagedAt)}\n`);
    await writeSmallFile(fileSystem, groupDirectory, NAME, content);
  }
  await setFlag(fileSystem, groupDirectory, true, status);
}

async function setFlag(
  fileSystem: FileSystem,
  groupDirectory: string,
  isEndLost: boolean,
  status?: StatusFile,
): Promise<void> {
  const slot = await readableStatus(fileSystem, groupDirectory);
  if (slot !== null && slot.status.isEndLost !== isEndLost) {
    const path = statusPath(groupDirectory);
    const file = status ?? (await StatusFile.open(fileSystem, path, slot.identity));
    await file.change((before) => ({ ...before, isEndLost }));
    await file.close();
  }
}

/** Throws DT_LOG_CORRUPT if the group has a `damaged` marker other than a lost end. */
export async function requireUnmarked(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<void> {
  const damagedAt = await readMark(fileSystem, groupDirectory);
  if (damagedAt !== null && damagedAt.isEndLost !== true) {
    throw markError(damagedAt);
  }
}

export function markError({ file, offset, index }: DamagedPosition): LogError {
  const reason = "acknowledged data is corrupt or missing in both the segment and the journal";
  return new LogError({ code: "DT_LOG_CORRUPT", reason, file, offset, index });
}

/** Pass `status` if the log is open. */
export async function removeMark(
  fileSystem: FileSystem,
  groupDirectory: string,
  status?: StatusFile,
): Promise<void> {
  await setFlag(fileSystem, groupDirectory, false, status);
  await removeIfThere(fileSystem, join(groupDirectory, NAME));
  await fileSystem.syncDirectory(groupDirectory);
}

/** Returns null if the group has no marker. */
export async function readMark(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<DamagedPosition | null> {
  const path = join(groupDirectory, NAME);
  const content = await readSmallFile(fileSystem, path);
  if (content !== null) {
    return parse(content.toString(), path);
  }
  const isEndLost = (await readableStatus(fileSystem, groupDirectory))?.status.isEndLost === true;
  return isEndLost ? { file: path, offset: 0, index: 0, isEndLost } : null;
}

/** The marker applies even if its content is invalid. */
function parse(text: string, path: string): DamagedPosition {
  try {
    const { file, offset, index, isEndLost } = JSON.parse(text) as Partial<DamagedPosition>;
    const damagedAt = { file: file ?? path, offset: offset ?? 0, index: index ?? 0 };
    return isEndLost === true ? { ...damagedAt, isEndLost } : damagedAt;
  } catch {
    return { file: path, offset: 0, index: 0 };
  }
}
