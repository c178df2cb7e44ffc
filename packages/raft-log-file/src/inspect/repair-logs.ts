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

/** What the log of a group needs, or got. */
export interface LogRepair {
  readonly groupId: number;
  /** Bytes of a flush that was never acknowledged, at the end; they are kept in a `.broken` file when they are cut. */
  readonly tornBytes: number;
  /** Files that a truncation or a dropped head left behind, to be removed. */
  readonly leftovers: readonly string[];
  /**
   * Acknowledged entries that are gone here: the node gets them from others when it starts. `lastIndex` is
   * `Number.MAX_SAFE_INTEGER` where it is not known how many there were.
   */
  readonly damaged: readonly { readonly firstIndex: number; readonly lastIndex: number }[];
  /** What the log is refused for; null when it can be opened. */
  readonly refusal: LogFault | null;
}

export interface RepairReport {
  /** Flushes in the journal, or bundles, that are to be copied to their segments, or were. */
  readonly hasJournal: boolean;
  readonly groups: readonly LogRepair[];
}

/** Runs `repairLogs` in memory: reads only, needs no lock. Throws DT_LOG_IO for what is no data directory. */
export async function planRepair(
  dataDirectory: string,
  fileSystem: FileSystem = nodeFileSystem,
  onProgress: OnSegment = () => {},
): Promise<RepairReport> {
  const view = await openInMemory(dataDirectory, fileSystem);
  return repairAndClose(view.data, view.fileSystem, onProgress);
}

/**
 * Does to a data directory that nobody uses what the start of its node would do: copies the journal, cuts torn
 * ends, removes leftovers. Unlike a start, it checks every entry. Throws DT_LOG_IN_USE, and what a directory is refused for.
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
    // It would live again if it were opened.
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

/** Null for a group that has none. */
async function statusOf(fileSystem: FileSystem, groupDirectory: string): Promise<Status | null> {
  const slot = await unlessMissing(() => readStatus(fileSystem, statusPath(groupDirectory)));
  return slot?.status ?? null;
}

async function attempt(
  groupId: number,
  look: () => Promise<Omit<LogRepair, "groupId" | "refusal">>,
): Promise<LogRepair> {
  try {
    const { tornBytes, leftovers, damaged } = await look();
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
