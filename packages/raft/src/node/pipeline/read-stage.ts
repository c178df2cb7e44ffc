import type { Clock } from "@dt/fiber";
import { InputKind } from "../../core/input.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { RaftError } from "../../errors.ts";
import type { ApplyStage } from "./apply-stage.ts";
import type { GroupQuiescence } from "../quiesce/group-quiescence.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { GroupAvailability } from "../group-availability.ts";
import { ReadQueue } from "./read-queue.ts";
import type { Freshness, ReadWaiter } from "../state-machine.ts";
import type { TurnSignal } from "../scheduler/turn-signal.ts";
import type { WaiterGuard } from "./waiter-guard.ts";

export interface ReadParts {
  readonly core: RaftCore;
  readonly clock: Clock;
  readonly applies: Pick<ApplyStage<unknown>, "appliedIndex">;
  readonly availability: GroupAvailability;
  readonly signal: TurnSignal;
  readonly options: Pick<ResolvedGroupOptions, "maxPendingReads">;
  readonly waiters?: WaiterGuard;
}

/** Reads of a group: whether they may be served now, and when the others may. */
export class ReadStage {
  /** Reads that wait. */
  readonly queue: ReadQueue;
  /** Told of each read that waits at a leader, instead of the signal for a turn. */
  onWaiting: (() => void) | null = null;
  /** Of the group; what it says of the others is looked up when it matters. */
  quiescence: GroupQuiescence | null = null;
  readonly #parts: ReadParts;
  /** The clocks were compared in this turn of the event loop. */
  #isClockSeen = false;
  readonly #onLoopTurn = (): void => {
    this.#isClockSeen = false;
  };

  constructor(parts: ReadParts) {
    this.queue = new ReadQueue(parts.waiters);
    this.#parts = parts;
  }

  /** As `RaftGroup.canReadNow`. */
  canReadNow(): boolean {
    const { core, availability, applies } = this.#parts;
    return (
      core.isReadable &&
      availability.rejection === null &&
      applies.appliedIndex >= core.commitIndex &&
      this.#hasLease()
    );
  }

  /** As `RaftGroup.read`. */
  read(waiter: ReadWaiter, mayAskLeader: boolean): void {
    const { core, availability, signal, options } = this.#parts;
    if (availability.rejection !== null) {
      waiter.fail(availability.rejection);
    } else if (core.role !== Role.leader && (!mayAskLeader || core.leaderId === 0)) {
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

  /** How old what a stale read sees may be. */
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
      ageMs: freshMs < 0 ? Infinity : Math.max(0, nowMs - freshMs),
    };
  }

  /** Has everything that waits since the last turn confirmed in one round. */
  step(nowMs: number, wallMs: number): void {
    if (!this.queue.hasPending) {
      return;
    }
    const { core } = this.#parts;
    const token = this.queue.openRound();
    // A read may have begun later than the turn, and the process may have stood still in between.
    if (core.isReadable && this.#hasLease()) {
      this.queue.grant(token, core.commitIndex);
    } else {
      core.step({ kind: InputKind.read, token, mayAskLeader: true }, nowMs, wallMs);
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
    return isHeld || (this.quiescence?.isQuiescent === true && this.#hasSleptOn(this.quiescence));
  }

  /** Node heartbeats have renewed the lease, and the core has not heard of it. */
  #hasSleptOn(quiescence: GroupQuiescence): boolean {
    const { core, clock } = this.#parts;
    quiescence.catchUp();
    return clock.nowMs() < core.leaseUntilMs();
  }

  /** Once in a turn of the event loop: a machine stands still mostly while its processes wait for something. */
  #compareClocks(): void {
    if (!this.#isClockSeen) {
      const { core, clock } = this.#parts;
      this.#isClockSeen = true;
      clock.defer(this.#onLoopTurn);
      core.compareClocks(clock.nowMs(), clock.wallMs());
    }
  }
}
