import { verifyLogs } from "@dt/raft-log-file";
import { CONFIG_GROUP_ID } from "@dt/server";

export interface LogComparison {
  /** Entries that are equal, byte for byte, in all copies. */
  readonly equalEntries: number;
  /** Where the copies begin: those of nodes that took snapshots not at 1. */
  readonly firstIndexes: readonly number[];
  /** What must not be; empty when all is well. */
  readonly problems: readonly string[];
}

/**
 * Compares the logs of stopped nodes. Committed entries must be equal, and the copies of the config group must reach
 * `committedIndex`. Uncommitted entries of different leaders may differ.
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
      problems.push(`group ${groupId}: ${copies.length} copies of ${dataDirectories.length}`);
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
      problems.push(`group ${groupId}: equal to ${equalTo}, committed to ${committedIndex}`);
    }
  }
  return { equalEntries, firstIndexes, problems };
}
