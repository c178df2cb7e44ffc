import { startsHistory } from "../../core/history.ts";
import type { HeardCommit, LogState } from "../../core/log/log-state.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { UNCOMMITTED_TAIL_LEVEL } from "../../entry/level-payload.ts";
import type { StateMachine } from "../state-machine.ts";

type CommitUser = Pick<StateMachine<unknown>, "servesStaleReads" | "onUncommittedTail">;

const NO_COMMIT = { index: 0, term: 0 };

/** The state to start the core with. Only a member that serves stale reads applies up to its own commit index without a leader. */
export function stateToResume(state: LogState, stateMachine: CommitUser): LogState {
  const { heardCommit } = state;
  const isOnlyForTail =
    stateMachine.onUncommittedTail !== undefined && stateMachine.servesStaleReads !== true;
  return heardCommit?.own !== undefined && isOnlyForTail
    ? { ...state, heardCommit: { ...heardCommit, own: NO_COMMIT } }
    : state;
}

/** The last entry of a replica's log that it knows to be committed, also from before a restart. See `HeardCommit.own`. */
export class OwnCommit {
  /** Whether it is stored at every tick, instead of at every maintenance. */
  readonly isUrgent: boolean;
  readonly #core: RaftCore;
  readonly #stateMachine: CommitUser;
  readonly #stored: HeardCommit["own"];
  /** The core starts with a lower bound, which can be as old as the last snapshot. */
  readonly #startIndex: number;

  constructor(core: RaftCore, stateMachine: CommitUser, state: LogState) {
    this.isUrgent = stateMachine.servesStaleReads === true;
    this.#core = core;
    this.#stateMachine = stateMachine;
    this.#stored = state.heardCommit?.own;
    this.#startIndex = core.commitIndex;
  }

  /** Returns the value to store, if any. `hasConflict` withdraws it. */
  toStore(hasConflict: boolean): HeardCommit["own"] {
    const core = this.#core;
    // After a restart, the level can be unknown until the log is applied.
    const hasLevel = core.level >= UNCOMMITTED_TAIL_LEVEL || this.#stored !== undefined;
    if (!this.isUrgent && !(hasLevel && this.#stateMachine.onUncommittedTail !== undefined)) {
      return undefined;
    }
    if (hasConflict) {
      return NO_COMMIT;
    }
    // A leader can commit entries before its own write of them is complete.
    const index = Math.min(this.isUrgent ? core.commitIndex : this.#index(), core.durableIndex);
    // After a snapshot has replaced the log, no entry is durable until the next write completes.
    const term = core.termAt(index);
    return term > 0 ? { index, term } : undefined;
  }

  /** Call it before the new leader commits its first entry. */
  onElected(): void {
    const index = this.#index();
    if (index > 0 && startsHistory(this.#core.termAt(index), this.#core.term)) {
      this.#stateMachine.onUncommittedTail?.(index);
    }
  }

  /** 0 if the replica has neither a stored value nor a commit since its start. */
  #index(): number {
    const { commitIndex } = this.#core;
    const { index, term } = this.#stored ?? NO_COMMIT;
    // The value is not synced with the log, so it counts only if the log still has that entry.
    if (index > commitIndex && this.#core.termAt(index) === term) {
      return index;
    }
    // The core starts at its snapshot, which includes uncommitted entries if it comes from the backup of a stopped node.
    return commitIndex > this.#startIndex ? commitIndex : Math.min(index, commitIndex);
  }
}
