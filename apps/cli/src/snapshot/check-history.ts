import type { SavedHead } from "@dt/cluster/internal";
import type { LogState, RaftLog } from "@dt/raft";
import { recordHeaderCrc, recordOffset } from "@dt/raft/internal";
import type { Identity } from "@dt/raft-log-file";
import { CliError } from "../cli-error.ts";

/** The node that receives the snapshot. */
export interface SnapshotTarget {
  readonly identity: Identity;
  readonly log: RaftLog;
  readonly state: LogState;
}

/**
 * Throws DT_CLI_OTHER_HISTORY unless the node's log has the exact entry that the snapshot ends
 * with. Otherwise the node would serve the state of another cluster or history, and diverge from
 * its peers. A new, empty log accepts any snapshot of its own cluster.
 */
export async function checkHistory(
  file: string,
  { meta, origin, isReplayed }: SavedHead,
  { identity, log, state }: SnapshotTarget,
): Promise<void> {
  const reject = (reason: string): CliError =>
    new CliError({ code: "DT_CLI_OTHER_HISTORY", file, reason });
  if (isReplayed === true) {
    throw reject(
      "the snapshot was saved from a stopped cluster, and may include uncommitted entries",
    );
  }
  const history = identity.historyId?.toString("hex") ?? "";
  if (origin !== undefined && origin.clusterId !== identity.clusterId) {
    throw reject(
      `the snapshot belongs to cluster ${origin.clusterId}, but the node belongs to ${identity.clusterId}`,
    );
  }
  if (origin !== undefined && origin.historyId !== history) {
    throw reject(
      "the snapshot and the node have different histories: a backup was restored in between",
    );
  }
  const isNew = state.hardState.term === 0 && state.lastIndex === 0;
  if (isNew && origin !== undefined) {
    return;
  }
  const { index } = meta;
  const chain = await chainAt(log, state, index);
  if (chain === null) {
    const { firstIndex, lastIndex } = state;
    const held = lastIndex < firstIndex ? "is empty" : `has entries ${firstIndex} to ${lastIndex}`;
    throw reject(
      `the snapshot ends at entry ${index}, but the node's log ${held}, so the histories cannot be compared`,
    );
  }
  if (chain !== meta.chain) {
    throw reject(
      `the snapshot ends at entry ${index}, but the node's log has a different entry there`,
    );
  }
}

/** Returns null if the log does not have the entry. */
async function chainAt(log: RaftLog, state: LogState, index: number): Promise<number | null> {
  const { firstIndex, lastIndex, prevIndex, prevChain } = state;
  if (index === prevIndex) {
    return prevChain;
  }
  if (index < firstIndex || index > lastIndex) {
    return null;
  }
  const [batch] = await log.read(index, index, 1);
  return batch === undefined ? null : recordHeaderCrc(batch.bytes, recordOffset(batch, index));
}
