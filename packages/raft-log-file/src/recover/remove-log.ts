import { unlessMissing } from "@dt/codec/internal";
import { laterEnd, type RemovedEnd } from "@dt/raft";
import {
  ensureDirectory,
  listSegments,
  segmentsPath,
  statusPath,
} from "../directory/log-directory.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { INITIAL_STATUS, type Status } from "../format/status-slot.ts";
import type { ResolvedFileLogOptions } from "../options.ts";
import { eraseLog, removeSegments } from "./erase-log.ts";
import { lostEnd, openStatus } from "./open-log.ts";
import { recover, hadSuccessor } from "./recovery.ts";
import { readMark } from "../journal/damage-mark.ts";

export interface KnownOfLog {
  /** No other member has the group. */
  readonly isOnly: boolean;
  /** Its segments have all that was acknowledged, unless they are damaged. */
  readonly isComplete: boolean;
}

/**
 * Removes everything of a group that nobody has open, but for what its node has promised: see `RaftLog.remove`. It counts as
 * removed as soon as the status says so; what is left then goes at the latest when the log is opened the next time. Rejects
 * with DT_LOG_CORRUPT when term and vote are lost, and then changes nothing.
 */
export async function removeLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  { isOnly, isComplete }: KnownOfLog,
): Promise<void> {
  const status = await openStatus(fileSystem, statusPath(directory), identity);
  if (status === null) {
    await removeUnopened(fileSystem, directory, identity);
    return;
  }
  try {
    if (!status.status.isRemoved) {
      const end =
        isComplete && !isOnly
          ? await findEnd(fileSystem, directory, identity, status.status)
          : null;
      const removed = { markIndex: 0, markChain: 0, isRemoved: true } as const;
      await status.change((before) => ({
        ...before,
        ...removed,
        removedEnd: isOnly ? INITIAL_STATUS.removedEnd : endAfter(before, end),
      }));
    }
    await ensureDirectory(fileSystem, segmentsPath(directory));
    await eraseLog(fileSystem, directory, identity, options, status);
  } finally {
    await status.close();
  }
}

/** Of a log whose end is not known, only an entry of a later term shows that another log has all that it had. */
function endAfter({ removedEnd, hardState }: Status, end: RemovedEnd | null): RemovedEnd {
  return laterEnd(removedEnd, end ?? { index: 0, term: hardState.term + 1 });
}

/** A group without a status was never open, unless it has entries or snapshots. */
async function removeUnopened(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
): Promise<void> {
  const path = segmentsPath(directory);
  await unlessMissing(async () => {
    const listing = await listSegments(fileSystem, path);
    const recovering = { useHints: true, headIndex: 1 };
    const recovered = await recover(fileSystem, path, listing, identity, recovering);
    await lostEnd(fileSystem, directory, null, recovered);
    await removeSegments(fileSystem, path);
    await fileSystem.syncDirectory(path);
  });
}

/**
 * Where a log ends that is about to be removed: other members may count on its entries. Null where that cannot be told, since
 * the log is damaged or lacks some at its end.
 */
async function findEnd(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  status: Status,
): Promise<RemovedEnd | null> {
  const path = segmentsPath(directory);
  try {
    const listing = await listSegments(fileSystem, path);
    const recovering = { useHints: true, headIndex: status.headIndex };
    const recovered = await recover(fileSystem, path, listing, identity, recovering);
    const isWhole =
      recovered.damaged.length === 0 &&
      (await lostEnd(fileSystem, directory, status, recovered)) === null &&
      (await readMark(fileSystem, directory)) === null;
    const last = recovered.segments.at(-1);
    return isWhole && last !== undefined && !(await hadSuccessor(fileSystem, last))
      ? { index: last.nextIndex - 1, term: last.lastTerm }
      : null;
  } catch {
    return null; // It goes whatever is wrong with it.
  }
}
