import { verifyLogs } from "@dt/raft-log-file";
import { CONFIG_GROUP_ID } from "@dt/cluster";

export interface LogComparison {
  /** The number of entries that are byte-identical on all replicas. */
  readonly equalEntries: number;
  /** The first index of each replica's log. It is above 1 after compaction. */
  readonly firstIndexes: readonly number[];
  /** Failed checks. Empty on success. */
  readonly problems: readonly string[];
}

/**
 * Compares the logs of stopped nodes. Committed entries must be equal, and the replicas of the config
 * group must reach `committedIndex`. Uncommitted entries of different leaders may differ.
 */
export async function compareLogs(
  dataDirectories: readonly string[],
  committedIndex: number,
): Promise<LogComparison> {
  let equalEntries = 0;
  const firstIndexes: number[] = [];
  const problems: string[] = [];
  for (const group of await verifyLogs(dataDirectories)) {
    const { groupId, difference, equalTo, copies } = group;
    equalEntries += group.equalEntries;
    if (copies.length !== dataDirectories.length) {
      problems.push(
        `group ${groupId}: found ${copies.length} of ${dataDirectories.length} replicas`,
      );
    }
    for (const copy of copies) {
      firstIndexes.push(copy.firstIndex);
      if (copy.damage !== null) {
        problems.push(`group ${groupId}: ${copy.directory}: ${copy.damage.code}`);
      }
    }
    if (difference !== null && (difference.kind === "content" || difference.isCommitted)) {
      problems.push(`group ${groupId}: different ${difference.kind} at index ${difference.index}`);
    } else if (groupId === CONFIG_GROUP_ID && equalTo < committedIndex) {
      problems.push(
        `group ${groupId}: the logs match up to index ${equalTo}, but ${committedIndex} is committed`,
      );
    }
  }
  return { equalEntries, firstIndexes, problems };
}
