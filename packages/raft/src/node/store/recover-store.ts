// At startup, the store is:
// - Within the log: Replay continues after it, even if a snapshot is newer. The commit index rises to it.
// - Before the log, or marked by an unfinished restore: The group restores a local snapshot, or waits for one from the
//   leader.
// - After the end of a removed or unsynced log: The store is synced, and the log is reset to it.
// - From another group or log: The group does not start.
import type { LogState } from "../../core/log/log-state.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import {
  continues,
  type RecoveredState,
  type RecoverParts,
  recoverState,
  resetLog,
} from "../recovery/recover-state.ts";
import type { DurableState } from "./durable-state.ts";

/**
 * Starts from the state in the store if the log continues from it, even if a snapshot is newer. Otherwise it falls back to
 * `recoverState`. Rejects with DT_RAFT_STORE_FAILED if the store and the log do not belong together.
 */
export async function recoverStore(
  parts: RecoverParts,
  opened: LogState,
  durable: DurableState,
): Promise<RecoveredState> {
  const { catalog, log } = parts;
  const { loaded, wasRestoring } = durable;
  const index = loaded?.index ?? 0;
  if (index > 0 && opened.hardState.term === 0) {
    throw durable.failure(new Error(`it has applied entry ${index}, but the log is new`));
  }
  let state = opened;
  const newest = catalog?.newest ?? null;
  if (
    newest !== null &&
    newest.index > Math.max(index, state.prevIndex) &&
    !continues(state, newest)
  ) {
    // The process crashed between receiving the snapshot and resetting the log.
    state = await resetLog(log, state, newest);
  }
  if (index < state.prevIndex) {
    return recoverState(parts, state);
  }
  if (wasRestoring) {
    // A replica that could not apply an entry restores a snapshot, although its log is complete.
    const recovered = await recoverState(parts, state);
    if (recovered.snapshot !== null) {
      return recovered;
    }
    throw durable.failure(new Error("it holds part of a snapshot that has been deleted"));
  }
  if (loaded === null) {
    return { state, snapshot: null, level: 0 };
  }
  if (continues(state, loaded)) {
    if ((await chainAt(log, state, index)) !== loaded.chain) {
      throw durable.failure(new Error(`its entry ${index} is from another log`));
    }
  } else if (
    index <= Math.max(state.prevIndex, Math.min(state.hardState.commitIndex, state.lastIndex))
  ) {
    throw durable.failure(new Error(`its entry ${index} differs from the committed one`));
  } else {
    // The log was removed, or does not sync. The store becomes the only local copy of the entries.
    await durable.sync();
    if (loaded.level > 0) {
      await log.raiseLevel?.(loaded.level);
    }
    state = await resetLog(log, state, loaded);
  }
  return { state, snapshot: loaded, level: loaded.level };
}

async function chainAt(log: RaftLog, state: LogState, index: number): Promise<number | undefined> {
  return index === state.prevIndex ? state.prevChain : (await log.read(index, index, 1))[0]?.chain;
}
