// Hot path with a meter: per turn. Bench: apps/bench raft. No closures, no promises.
import type { RaftCore } from "../../core/raft-core.ts";
import { Role } from "../../core/output.ts";
import type { RaftError } from "../../errors.ts";
import type { ApplyStage } from "../pipeline/apply-stage.ts";

/** Receives a group's metrics. The methods run inside turns, so they must be fast and must not throw. */
export interface GroupMeter {
  /** The entries that this leader appended in one turn were committed after `durationMs`. */
  committed(groupId: number, durationMs: number): void;
  /** The entries of one turn were applied and their responses written in `durationMs`. */
  applied(groupId: number, durationMs: number): void;
  /** This node learned of a new leader, or of the same leader in a later term. */
  leaderChanged(groupId: number): void;
  /** The group failed with this error code. */
  failed(groupId: number, code: RaftError["code"]): void;
}

/** The core state that is read after a turn. */
export type MeteredCore = Pick<
  RaftCore,
  "commitIndex" | "lastIndex" | "leaderId" | "role" | "term"
>;

/** Entries that were appended in one turn. */
interface Appended {
  readonly lastIndex: number;
  readonly startedMs: number;
}

/** Under load the queue never empties, so compact it once this many items are done. */
const MAX_DONE = 256;

/** Measures the turns of one group for its meter. */
export class TurnTimes {
  readonly #groupId: number;
  readonly #meter: GroupMeter;
  readonly #core: MeteredCore;
  readonly #nowMs: () => number;
  /** Uncommitted appends of the current leadership term, oldest first. */
  #waiting: Appended[] = [];
  /** The number of committed items at the front of `#waiting`. They are removed together. */
  #done = 0;
  #lastIndex = 0;
  /** The term that `#waiting` belongs to, or 0 if this node is not the leader. */
  #term = 0;
  #leaderId = 0;
  #leaderTerm = 0;

  constructor(groupId: number, meter: GroupMeter, core: MeteredCore, nowMs: () => number) {
    this.#groupId = groupId;
    this.#meter = meter;
    this.#core = core;
    this.#nowMs = nowMs;
  }

  /** Calls `applies.run` and measures it. */
  run(applies: Pick<ApplyStage<never>, "appliedIndex" | "run">, isHurried = false): boolean {
    const { appliedIndex } = applies;
    if (appliedIndex >= this.#core.commitIndex) {
      return applies.run(isHurried);
    }
    const startedMs = this.#nowMs();
    const hasMore = applies.run(isHurried);
    if (applies.appliedIndex > appliedIndex) {
      this.#meter.applied(this.#groupId, this.#nowMs() - startedMs);
    }
    return hasMore;
  }

  /** Called at the end of each turn with the turn's start time. */
  afterTurn(nowMs: number): void {
    const { commitIndex, lastIndex, leaderId, role, term } = this.#core;
    if (leaderId !== 0 && (leaderId !== this.#leaderId || term !== this.#leaderTerm)) {
      this.#leaderId = leaderId;
      this.#leaderTerm = term;
      this.#meter.leaderChanged(this.#groupId);
    }
    const leadingTerm = role === Role.leader ? term : 0;
    if (leadingTerm !== this.#term) {
      this.#term = leadingTerm;
      this.#lastIndex = lastIndex;
      this.#forget();
    } else if (lastIndex > this.#lastIndex && leadingTerm !== 0) {
      this.#lastIndex = lastIndex;
      this.#waiting.push({ lastIndex, startedMs: nowMs });
    }
    if (this.#waiting.length > 0) {
      this.#commit(commitIndex, nowMs);
    }
  }

  #commit(commitIndex: number, nowMs: number): void {
    for (;;) {
      const first = this.#waiting[this.#done];
      if (first === undefined) {
        this.#forget();
        return;
      }
      if (first.lastIndex > commitIndex) {
        if (this.#done >= MAX_DONE) {
          this.#waiting.splice(0, this.#done);
          this.#done = 0;
        }
        return;
      }
      this.#done++;
      this.#meter.committed(this.#groupId, nowMs - first.startedMs);
    }
  }

  #forget(): void {
    if (this.#waiting.length > 0) {
      this.#waiting = [];
      this.#done = 0;
    }
  }
}
