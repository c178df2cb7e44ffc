// Hot path with a meter: per turn. Bench: apps/bench raft. No closures, no promises.
import type { RaftCore } from "../../core/raft-core.ts";
import { Role } from "../../core/output.ts";
import type { RaftError } from "../../errors.ts";
import type { ApplyStage } from "../pipeline/apply-stage.ts";

/** Is told how long a group takes. Called within its turns, so it only counts, and never throws. */
export interface GroupMeter {
  /** Entries that this leader took in one turn are committed, so many milliseconds later. */
  committed(groupId: number, durationMs: number): void;
  /** The state machine has taken the entries of one turn, and their answers are written. */
  applied(groupId: number, durationMs: number): void;
  /** This node knows another leader than before, or the same one in a later term. */
  leaderChanged(groupId: number): void;
  /** The group has stopped by itself, with this code. */
  failed(groupId: number, code: RaftError["code"]): void;
}

/** What is looked at after a turn. */
export type MeteredCore = Pick<
  RaftCore,
  "commitIndex" | "lastIndex" | "leaderId" | "role" | "term"
>;

/** Entries that were appended in one turn. */
interface Appended {
  readonly lastIndex: number;
  readonly startedMs: number;
}

/** Under load there is always one that waits: those before it leave then. */
const MAX_DONE = 256;

/** Measures the turns of one group for its meter. */
export class TurnTimes {
  readonly #groupId: number;
  readonly #meter: GroupMeter;
  readonly #core: MeteredCore;
  readonly #nowMs: () => number;
  /** Not committed yet, oldest first; only of the term in which this node leads. */
  #waiting: Appended[] = [];
  /** How many of `#waiting` are committed: they leave together. */
  #done = 0;
  #lastIndex = 0;
  /** Of the leadership that `#waiting` belongs to; 0 = this node does not lead. */
  #term = 0;
  #leaderId = 0;
  #leaderTerm = 0;

  constructor(groupId: number, meter: GroupMeter, core: MeteredCore, nowMs: () => number) {
    this.#groupId = groupId;
    this.#meter = meter;
    this.#core = core;
    this.#nowMs = nowMs;
  }

  /** As `applies.run`. */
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

  /** At the end of each turn, with the time at which it began. */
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
