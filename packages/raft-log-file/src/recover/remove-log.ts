import { unlessMissing } from "@dt/codec/internal";
import { type RemovedEnd, laterEnd } from "@dt/raft";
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
  /** This node is the group's only member. */
  readonly isOnly: boolean;
  /** The segments hold all acknowledged entries, unless they are corrupt. */
  readonly isComplete: boolean;
  /** The end of a log that was open. Gaps before it do not make it unknown. */
  readonly end?: RemovedEnd | undefined;
  /** See `RaftLog.remove`. */
  readonly leaderEnd?: RemovedEnd | undefined;
}

/**
 * Removes the data of a closed log, except for the state that safety requires: see `RaftLog.remove`. The log
 * counts as removed once the status is written. Any remaining files are deleted by the next open at the
 * latest. Rejects with DT_LOG_CORRUPT, without changing anything, if term and vote are lost.
 */
export async function removeLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  { isOnly, isComplete, end: knownEnd, leaderEnd }: KnownOfLog,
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
          ? ((await findEnd(fileSystem, directory, identity, status.status)) ?? knownEnd ?? null)
          : null;
      const removed = { markIndex: 0, markChain: 0, isRemoved: true } as const;
      await status.change((before) => ({
        ...before,
        ...removed,
        removedEnd: isOnly ? INITIAL_STATUS.removedEnd : endAfter(before, end, leaderEnd),
      }));
    }
    await ensureDirectory(fileSystem, segmentsPath(directory));
    await eraseLog(fileSystem, directory, identity, options, status);
  } finally {
    await status.close();
  }
}

/** If the end is unknown, only a current leader's end or an entry of a later term proves that another log has all of this log's entries. */
function endAfter(
  { removedEnd, hardState }: Status,
  end: RemovedEnd | null,
  leaderEnd?: RemovedEnd,
): RemovedEnd {
  const bound = leaderEnd !== undefined && leaderEnd.term >= hardState.term ? leaderEnd : null;
  return laterEnd(removedEnd, end ?? bound ?? { index: 0, term: hardState.term + 1 });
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
 * Returns the end of a log that is about to be removed, because other members may rely on its
 * entries. Returns null if the log is corrupt or has a lost end.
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
    return null; // The log is removed regardless of the error.
  }
}
