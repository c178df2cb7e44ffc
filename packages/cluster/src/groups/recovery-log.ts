import type { Logger } from "@dt/raft";
import type { DataDirectory, RecoveryProgress } from "@dt/raft-log-file";

/** The interval of progress messages during recovery. */
const PAUSE_MS = 2000;

/** Logs the groups that lack entries after a crash, and the copies of files that recovery could not read. */
export function logRecoveredDamage(logger: Logger, recovered: DataDirectory["recovered"]): void {
  const { damagedGroups = [], brokenFiles = [] } = recovered ?? {};
  if (damagedGroups.length > 0 || brokenFiles.length > 0) {
    logger.warn({ damagedGroups, brokenFiles }, "recovery could not read all data");
  }
}

/** Logs the progress of a long recovery. A short one logs nothing. */
export function logRecovery(
  logger: Logger,
  groupId: number,
  nowMs: () => number = () => performance.now(),
): (progress: RecoveryProgress) => void {
  const startMs = nowMs();
  let loggedMs = startMs;
  return (progress) => {
    const now = nowMs();
    if (now - loggedMs >= PAUSE_MS) {
      loggedMs = now;
      const elapsedMs = Math.round(now - startMs);
      logger.info({ groupId, elapsedMs, ...progress }, "recovering the log");
    }
  };
}
