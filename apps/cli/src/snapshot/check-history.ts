import { recordHeaderCrc, recordOffset, type LogState, type RaftLog } from "@dt/raft";
import type { Identity } from "@dt/raft-log-file";
import { CliError } from "../cli-error.ts";
import type { SavedHead } from "./snapshot-file.ts";

/** What the snapshot is to be added to. */
export interface SnapshotTarget {
  readonly identity: Identity;
  readonly log: RaftLog;
  readonly state: LogState;
}

/**
 * A node that takes the state of another cluster, or of another past of its own, answers with it while the others do not.
 * So the log must have the very entry that the snapshot ends with. A log that never had any takes what was saved from its own
 * cluster. Throws DT_CLI_OTHER_HISTORY.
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
      "it was saved from a stopped cluster, and may include entries that were not committed",
    );
  }
  const history = identity.historyId?.toString("hex") ?? "";
  if (origin !== undefined && origin.clusterId !== identity.clusterId) {
    throw reject(`it is of cluster ${origin.clusterId}, the node of ${identity.clusterId}`);
  }
  if (origin !== undefined && origin.historyId !== history) {
    throw reject("a backup was restored between the snapshot and the data of the node");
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
      `it ends with entry ${index}, and the node's log, which ${held}, cannot show that it is of the same history`,
    );
  }
  if (chain !== meta.chain) {
    throw reject(`it ends with entry ${index}, and the node's log has another one there`);
  }
}

/** Null where the log has nothing. */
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
