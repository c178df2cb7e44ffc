import type { Clock } from "@dt/fiber";
import { InputKind } from "../../core/input.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { RaftError } from "../../errors.ts";
import type { ApplyStage } from "./apply-stage.ts";
import type { GroupQuiescence } from "../quiesce/group-quiescence.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { GroupAvailability } from "../group-availability.ts";
import { ReadQueue, type ReadLane } from "./read-queue.ts";
import type { Freshness, ReadWaiter, StateMachine } from "../state-machine.ts";
import type { TurnSignal } from "../scheduler/turn-signal.ts";
import type { WaiterGuard } from "./waiter-guard.ts";

export interface ReadParts {
  readonly core: RaftCore;
  readonly clock: Clock;
  readonly applies: Pick<ApplyStage<unknown>, "appliedIndex" | "readableIndex" | "isIncomplete">;
  readonly availability: GroupAvailability;
  readonly signal: TurnSignal;
  readonly options: Pick<ResolvedGroupOptions, "maxPendingReads" | "electionTimeoutMinMs">;
  readonly waiters?: WaiterGuard;
  readonly stateMachine?: Pick<StateMachine, "outvotedIndex">;
  readonly lane?: ReadLane | undefined;
  /** The store cannot apply a committed entry, and no other voter can take over. Another replica may have served that entry. */
  readonly isOutOfSpace?: () => boolean;
}

/** Decides when a group's reads may be served. */
export class ReadStage {
  /** The waiting reads. */
  readonly queue: ReadQueue;
  /** Called instead of starting a turn when a read is queued on the leader. */
  onWaiting: (() => void) | null = null;
  /** Provides node heartbeat information on demand while the group is quiescent. */
  quiescence: GroupQuiescence | null = null;
  readonly #parts: ReadParts;
  /** A read has waited in vain for this index. Until it is applied, a non-leader rejects reads immediately. */
  #overdueIndex = 0;
  /** The clocks have been compared in this event loop iteration. */
  #isClockSeen = false;
  readonly #onLoopTurn = (): void => {
    this.#isClockSeen = false;
  };

  constructor(parts: ReadParts) {
    const { waiters, lane, applies } = parts;
    this.queue = new ReadQueue(waiters, lane, () => this.queue.serve(applies.readableIndex));
    this.#parts = parts;
  }

  /** Implements `RaftGroup.canReadNow`. */
  canReadNow(): boolean {
    const { core, availability, applies } = this.#parts;
    return (
      core.isReadable &&
      availability.rejection === null &&
      !this.#isOutvoted() &&
      applies.appliedIndex >= core.commitIndex &&
      this.#hasLease()
    );
  }

  /** Implements `RaftGroup.read`. */
  read(waiter: ReadWaiter, mayAskLeader: boolean): void {
    const { core, availability, signal, options } = this.#parts;
    if (availability.rejection !== null) {
      waiter.fail(availability.rejection);
    } else if (this.#isOutvoted()) {
      const isLeader = core.role === Role.leader;
      const leader = isLeader ? null : availability.leader();
      waiter.fail(new RaftError({ code: "DT_RAFT_NOT_LEADER", leader }));
    } else if (
      core.role !== Role.leader &&
      (!mayAskLeader || core.leaderId === 0 || this.#completeIndex() < this.#overdueIndex)
    ) {
      waiter.fail(availability.notLeader);
    } else if (this.queue.count >= options.maxPendingReads) {
      waiter.fail(new RaftError({ code: "DT_RAFT_READS_FULL", pending: this.queue.count }));
    } else {
      this.queue.add(waiter);
      if (core.role === Role.leader && this.onWaiting !== null) {
        this.onWaiting();
      } else {
        signal.give();
      }
    }
  }

  /** Implements `RaftGroup.freshness`. */
  freshness(): Freshness {
    const { core, applies, clock } = this.#parts;
    if (this.quiescence?.isQuiescent === true) {
      this.quiescence.catchUp();
    }
    this.#compareClocks();
    const nowMs = clock.nowMs();
    const freshMs = core.freshMs(nowMs);
    return {
      appliedIndex: applies.appliedIndex,
      ageMs: freshMs < 0 || applies.isIncomplete ? Infinity : Math.max(0, nowMs - freshMs),
    };
  }

  /** Confirms all reads queued since the last turn in one round. */
  step(nowMs: number, wallMs: number): void {
    const { core } = this.#parts;
    if (this.queue.count > 0 && core.role !== Role.leader) {
      this.#rejectOverdue(nowMs);
    } else if (
      this.queue.count > 0 &&
      this.#parts.isOutOfSpace?.() === true &&
      this.#parts.applies.appliedIndex < core.commitIndex
    ) {
      this.queue.failAll(new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }));
    }
    if (!this.queue.hasPending) {
      return;
    }
    const token = this.queue.openRound();
    // Check the lease against a fresh clock. A read may have started after the turn began, following a process pause.
    if (core.isReadable && this.#hasLease()) {
      this.queue.grant(token, core.commitIndex);
    } else {
      core.step({ kind: InputKind.read, token, mayAskLeader: true }, nowMs, wallMs);
    }
  }

  #isOutvoted(): boolean {
    return (this.#parts.stateMachine?.outvotedIndex ?? 0) > 0;
  }

  /** The applied index, or 0 during a restore. */
  #completeIndex(): number {
    const { applies } = this.#parts;
    return applies.isIncomplete ? 0 : applies.appliedIndex;
  }

  /** Sends the reads of a lagging or restoring replica to the leader. Clients of every version follow NOT_LEADER. */
  #rejectOverdue(nowMs: number): void {
    const { availability, options } = this.#parts;
    const index = this.queue.overdueIndex(
      this.#completeIndex(),
      nowMs,
      options.electionTimeoutMinMs,
    );
    if (index > 0) {
      this.#overdueIndex = index;
      this.queue.failAll(availability.notLeader);
    }
  }

  #hasLease(): boolean {
    const { core, clock } = this.#parts;
    const untilMs = core.leaseUntilMs();
    if (untilMs === 0 || untilMs === Infinity) {
      return untilMs > 0;
    }
    this.#compareClocks();
    const isHeld = clock.nowMs() < core.leaseUntilMs();
    return (
      isHeld || (this.quiescence?.isQuiescent === true && this.#hasQuiescentLease(this.quiescence))
    );
  }

  /** Whether node heartbeats have renewed the lease without the core knowing. */
  #hasQuiescentLease(quiescence: GroupQuiescence): boolean {
    const { core, clock } = this.#parts;
    quiescence.catchUp();
    return clock.nowMs() < core.leaseUntilMs();
  }

  /**
   * Detects a machine suspend. Once per event loop iteration is enough, because suspends mostly
   * occur while processes wait.
   */
  #compareClocks(): void {
    if (!this.#isClockSeen) {
      const { core, clock } = this.#parts;
      this.#isClockSeen = true;
      clock.defer(this.#onLoopTurn);
      core.compareClocks(clock.nowMs(), clock.wallMs());
    }
  }
}
