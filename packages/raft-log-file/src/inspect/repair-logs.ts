import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { readBundled } from "../bundles/bundled-file.ts";
import { DataDirectory } from "../directory/data-directory.ts";
import { statusPath } from "../directory/log-directory.ts";
import { readStatus } from "../directory/status-file.ts";
import type { FileLog } from "../file-log.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { Status } from "../format/status-slot.ts";
import { LogError, type LogFault } from "../log-error.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import { openInMemory, removeHints, requireIdentity } from "./read-only-view.ts";
import { type OnSegment, SegmentCounter } from "./segment-progress.ts";

/** The repairs that a group's log needs or has received. */
export interface LogRepair {
  readonly groupId: number;
  /**
   * The size of an unacknowledged torn flush at the end of the log. It is copied to a `.broken` file when truncated.
   */
  readonly tornBytes: number;
  /** Files left by a truncation or compaction, to be removed. */
  readonly leftovers: readonly string[];
  /**
   * Acknowledged entries that are missing locally. The node fetches them from its peers when it
   * starts. `lastIndex` is `Number.MAX_SAFE_INTEGER` if their number is unknown.
   */
  readonly damaged: readonly { readonly firstIndex: number; readonly lastIndex: number }[];
  /** The reason why the log cannot be opened, or null. */
  readonly refusal: LogFault | null;
}

/** The result of `planRepair` or `repairLogs`. */
export interface RepairReport {
  /** True if the journal or bundles hold entries that need to be, or were, copied to the segments. */
  readonly hasJournal: boolean;
  readonly groups: readonly LogRepair[];
}

/** A dry run of `repairLogs`. Read-only, and needs no lock. Throws DT_LOG_IO if the path is not a data directory. */
export async function planRepair(
  dataDirectory: string,
  fileSystem: FileSystem = nodeFileSystem,
  onProgress: OnSegment = () => {},
): Promise<RepairReport> {
  const view = await openInMemory(dataDirectory, fileSystem);
  return repairAndClose(view.data, view.fileSystem, onProgress);
}

/**
 * Runs startup recovery on the data directory of a stopped node: replays the journal, truncates
 * torn flushes and removes leftover files. Unlike a start, it verifies every entry. Throws
 * DT_LOG_IN_USE and the other errors of `DataDirectory.open`.
 */
export async function repairLogs(
  dataDirectory: string,
  fileSystem: FileSystem = nodeFileSystem,
  onProgress: OnSegment = () => {},
): Promise<RepairReport> {
  const { clusterId, nodeId } = await requireIdentity(dataDirectory, fileSystem);
  const data = await DataDirectory.open({ path: dataDirectory, clusterId, nodeId }, { fileSystem });
  return repairAndClose(data, fileSystem, onProgress);
}

async function repairAndClose(
  data: DataDirectory,
  fileSystem: FileSystem,
  onProgress: OnSegment,
): Promise<RepairReport> {
  try {
    const groups: LogRepair[] = [];
    const names = await fileSystem.list(data.path);
    const counter = await counterOf(fileSystem, data.path, names, onProgress);
    let isBundled = false;
    for (const groupId of groupIdsIn(names)) {
      const group = join(data.path, String(groupId));
      isBundled ||= (await readBundled(fileSystem, group)) !== null;
      const log = data.log(groupId, { onRecovery: counter.add });
      groups.push(await attempt(groupId, () => repairLog(log, fileSystem, group)));
      await log.close();
    }
    return { hasJournal: data.recovered !== null || isBundled, groups };
  } finally {
    await data.close();
  }
}

async function repairLog(
  log: FileLog,
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<Omit<LogRepair, "groupId" | "refusal">> {
  if ((await statusOf(fileSystem, groupDirectory))?.isRemoved === true) {
    // Opening the log would recreate it.
    await log.close();
    await log.remove();
    return { tornBytes: 0, leftovers: [], damaged: [] };
  }
  await removeHints(fileSystem, groupDirectory);
  const { damaged = [], lastIndex } = await log.open();
  const lostEnd = { firstIndex: lastIndex + 1, lastIndex: Number.MAX_SAFE_INTEGER };
  const { tornBytes = 0, supersededFiles: leftovers = [] } = log.recovery ?? {};
  return { tornBytes, leftovers, damaged: log.lostEnd === null ? damaged : [...damaged, lostEnd] };
}

/** Returns null if the status is missing. */
async function statusOf(fileSystem: FileSystem, groupDirectory: string): Promise<Status | null> {
  const slot = await unlessMissing(() => readStatus(fileSystem, statusPath(groupDirectory)));
  return slot?.status ?? null;
}

async function attempt(
  groupId: number,
  repair: () => Promise<Omit<LogRepair, "groupId" | "refusal">>,
): Promise<LogRepair> {
  try {
    const { tornBytes, leftovers, damaged } = await repair();
    const ranges = damaged.map(({ firstIndex, lastIndex }) => ({ firstIndex, lastIndex }));
    return { groupId, tornBytes, leftovers, damaged: ranges, refusal: null };
  } catch (error) {
    if (error instanceof LogError) {
      return { groupId, tornBytes: 0, leftovers: [], damaged: [], refusal: error.fault };
    }
    throw error;
  }
}

function counterOf(
  fileSystem: FileSystem,
  dataDirectory: string,
  names: readonly string[],
  onProgress: OnSegment,
): Promise<SegmentCounter> {
  const directories = groupIdsIn(names).map((groupId) => join(dataDirectory, String(groupId)));
  return SegmentCounter.over(fileSystem, directories, onProgress);
}

function groupIdsIn(names: readonly string[]): number[] {
  return names
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .toSorted((a, b) => a - b);
}
