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

/** Measures the turns of one group for its meter. */
export class TurnTimes {
  readonly #groupId: number;
  readonly #meter: GroupMeter;
  readonly #core: MeteredCore;
  readonly #nowMs: () => number;
  /** Uncommitted appends of the current leadership term, oldest first. */
  #waiting: Appended[] = [];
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
      this.#waiting = [];
    } else if (lastIndex > this.#lastIndex && leadingTerm !== 0) {
      this.#lastIndex = lastIndex;
      this.#waiting.push({ lastIndex, startedMs: nowMs });
    }
    let count = 0;
    for (const appended of this.#waiting) {
      if (appended.lastIndex > commitIndex) {
        break;
      }
      count++;
      this.#meter.committed(this.#groupId, nowMs - appended.startedMs);
    }
    if (count > 0) {
      this.#waiting = this.#waiting.slice(count);
    }
  }
}
