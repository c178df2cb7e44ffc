// Hot path: per round of reads. Bench: dt bench kv --op get. No closures, no promises.
import type { Clock } from "@dt/fiber";
import { type Heartbeat, type HeartbeatReply, MessageKind } from "../../core/message.ts";
import type { GroupParts } from "../group-parts.ts";
import { type GroupTicks, TICK } from "../scheduler/group-ticks.ts";
import { outsideCalls } from "../sessions/session-call.ts";

/**
 * Runs the heartbeat round that confirms linearizable reads, between the turns of a group. A read then waits for the network only,
 * and not for a turn that writes or applies a batch. It steps the same core as a turn does. It never appends, writes or applies an
 * entry: any other output of the core gets a turn.
 */
export class ReadFastPath<R> {
  readonly #parts: GroupParts<R>;
  readonly #ticks: GroupTicks<R>;
  readonly #clock: Clock;
  #isRoundRequested = false;
  #isTimerSet = false;

  readonly #defer = (work: () => void): void => this.#clock.defer(work);
  readonly #onRoundDue = (): void => {
    this.#isRoundRequested = false;
    if (this.#parts.availability.stopped === null) {
      this.#startRound();
    }
  };

  readonly #setTimer = (): void => {
    const { core, availability } = this.#parts;
    this.#isTimerSet = core.roundDueMs !== Infinity && availability.stopped === null;
    if (this.#isTimerSet) {
      this.#clock.setTimer(core.roundDueMs, this.#onTimer);
    }
  };
  readonly #onTimer = (): void => {
    const { core, onInput } = this.#parts;
    this.#isTimerSet = false;
    if (this.#clock.nowMs() >= core.roundDueMs) {
      onInput(TICK);
    } else {
      this.watchRound();
    }
  };

  constructor(parts: GroupParts<R>, ticks: GroupTicks<R>, clock: Clock) {
    this.#parts = parts;
    this.#ticks = ticks;
    this.#clock = clock;
    parts.reads.onWaiting = () => this.#requestRound();
  }

  /** Handles a heartbeat or heartbeat response of the current term. Returns false for a message that needs a turn. */
  tryHandle(message: Heartbeat | HeartbeatReply): boolean {
    const { core, adminRequests, signal } = this.#parts;
    const isHandled =
      message.kind === MessageKind.heartbeat ? this.#reply(message) : this.#confirm(message);
    if (isHandled && core.isRoundDue) {
      this.#requestRound();
    } else if (isHandled && (core.hasOutput || adminRequests.isBusy)) {
      signal.give();
    }
    return isHandled;
  }

  /**
   * Makes sure that a round whose replies are late does not wait for the next tick. One timer serves many rounds. It is set after
   * the heartbeats are sent, while the replies are in flight.
   */
  watchRound(): void {
    if (!this.#isTimerSet && this.#parts.core.roundDueMs !== Infinity) {
      this.#isTimerSet = true;
      this.#clock.defer(this.#setTimer);
    }
  }

  /** The round starts at the end of this event loop iteration, so that all reads of the iteration share it. */
  #requestRound(): void {
    this.#ticks.hurry();
    if (!this.#isRoundRequested) {
      this.#isRoundRequested = true;
      outsideCalls(this.#defer, this.#onRoundDue);
    }
  }

  #startRound(): void {
    const { quiescence } = this.#ticks;
    if (quiescence.isQuiescent) {
      quiescence.wake();
    }
    const { applies, executor, core, adminRequests, reads, signal } = this.#parts;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    reads.step(nowMs, wallMs);
    for (const heartbeat of core.takeRound(nowMs, wallMs)) {
      executor.send(heartbeat);
    }
    reads.queue.serve(applies.readableIndex);
    if (core.hasOutput || adminRequests.isBusy) {
      signal.give();
    }
    this.watchRound();
  }

  /** The reply does not depend on anything being durable or applied on this node. */
  #reply(heartbeat: Heartbeat): boolean {
    const { core, executor } = this.#parts;
    const reply = core.answerHeartbeat(heartbeat, this.#clock.nowMs(), this.#clock.wallMs());
    if (reply !== null) {
      executor.send(reply);
    }
    return reply !== null;
  }

  #confirm(reply: HeartbeatReply): boolean {
    const { applies, core, reads } = this.#parts;
    const grants = core.confirmReads(reply, this.#clock.nowMs(), this.#clock.wallMs());
    if (grants === null) {
      return false;
    }
    if (grants.length > 0) {
      for (const { token, index } of grants) {
        reads.queue.grant(token, index);
      }
      reads.queue.serve(applies.readableIndex);
    }
    return true;
  }
}
