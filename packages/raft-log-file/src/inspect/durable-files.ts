import { errorCodeOf } from "@dt/codec/internal";
import { readIdentity } from "../directory/identity-file.ts";
import type { FileLog } from "../file-log.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { corrupt } from "../recover/recover-segment.ts";
import { replayJournal } from "../journal/replay-journal.ts";
import { CopyOnWriteFileSystem } from "./copy-on-write.ts";
import { lockOwner } from "./lock-owner.ts";
import { openInMemory } from "./read-only-view.ts";

/** The files of a data directory, with every durable entry in the segments of its group. */
export interface DurableFiles {
  readonly fileSystem: FileSystem;
  /** False while a node may be writing: its status files can name entries that reached the journal after it was read. */
  readonly isRecovered: boolean;
  /** Returns the error that recovery found for a group or the whole directory, or null. */
  errorOf(groupId: number): LogError | null;
}

/**
 * Recovers a local data directory in memory, for all groups or for one. Files of another file
 * system, and files outside a data directory, are returned unchanged.
 */
export async function durableFiles(
  base: FileSystem,
  path: string,
  onlyGroupId?: number,
): Promise<DurableFiles> {
  const unchanged = { fileSystem: base, isRecovered: false, errorOf: () => null };
  try {
    const identity = base === nodeFileSystem ? await readIdentity(base, path) : null;
    if (identity === null) {
      return unchanged;
    }
    return (await lockOwner(path)) === null
      ? await recovered(base, path, onlyGroupId)
      : { ...unchanged, fileSystem: await withLiveJournal(base, path, identity.storeId) };
  } catch (error) {
    if (error instanceof LogError) {
      return { ...unchanged, errorOf: () => error };
    }
    throw error;
  }
}

async function recovered(
  base: FileSystem,
  path: string,
  onlyGroupId: number | undefined,
): Promise<DurableFiles> {
  const view = await openInMemory(path, base);
  const errors = new Map<number, LogError | null>();
  try {
    for (const groupId of await view.data.groups()) {
      if (groupId === (onlyGroupId ?? groupId)) {
        errors.set(groupId, await recoverLog(view.data.log(groupId)));
      }
    }
  } finally {
    await view.close();
  }
  const errorOf = (groupId: number): LogError | null => errors.get(groupId) ?? null;
  return { fileSystem: view.fileSystem, isRecovered: true, errorOf };
}

/** Returns the first corruption that opening the log finds. */
async function recoverLog(log: FileLog): Promise<LogError | null> {
  try {
    const { damaged: [range] = [], lastIndex } = await log.open();
    if (range !== undefined) {
      return corrupt(range.file, range.offset, range.firstIndex, range.reason);
    }
    const { lostEnd } = log;
    const reason = "acknowledged entries may be missing after the last one";
    return lostEnd === null ? null : corrupt(lostEnd.file, lostEnd.offset, lastIndex + 1, reason);
  } catch (error) {
    if (error instanceof LogError) {
      return error;
    }
    throw error;
  } finally {
    await log.close();
  }
}

/**
 * Overlays the journal of a running node on its segments. The node later writes the same bytes to the same offsets. A
 * journal that changes while it is read can appear corrupt, in which case only the segments are shown.
 */
async function withLiveJournal(
  base: FileSystem,
  path: string,
  storeId: Buffer,
): Promise<FileSystem> {
  const fileSystem = new CopyOnWriteFileSystem(base);
  try {
    const report = await replayJournal(fileSystem, path, storeId);
    return report?.damagedGroups.length === 0 ? fileSystem : base;
  } catch (error) {
    if (error instanceof LogError || errorCodeOf(error) === "ENOENT") {
      return base;
    }
    throw error;
  }
}
