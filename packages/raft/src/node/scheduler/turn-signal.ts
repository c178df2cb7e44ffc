// Hot path: per turn. Bench: dt bench groups. No closures, no allocation.
import type { Dispatcher, FiberGroup, Runnable } from "@dt/fiber";
import { outsideCalls } from "../sessions/session-call.ts";

export interface TurnTaker {
  turn(): void;
}

/**
 * Says to a group that there is something to do: once per turn, however much arrives. The dispatcher runs the turn as it runs a
 * fiber; to wake one would cost a node with many groups a twentieth of its time. The turn serves everybody: it is of no call of a
 * session, whichever handler gave the signal.
 */
export class TurnSignal implements Runnable {
  readonly name = "turn";
  readonly group: FiberGroup;
  readonly priority = 1;
  readonly #dispatcher: Dispatcher;
  #taker: TurnTaker | null = null;
  #isGiven = true;

  constructor(group: FiberGroup) {
    this.group = group;
    this.#dispatcher = group.dispatcher;
  }

  /** A turn follows. */
  get isGiven(): boolean {
    return this.#isGiven;
  }

  /** Turns begin, the first one without a signal. */
  start(taker: TurnTaker): void {
    this.#taker = taker;
    this.#dispatcher.enqueue(this);
  }

  /** No turn follows any more. */
  stop(): void {
    this.#taker = null;
    this.#isGiven = true;
  }

  give(): void {
    if (!this.#isGiven) {
      this.#isGiven = true;
      outsideCalls(TurnSignal.#enqueue, this);
    }
  }

  run(): void {
    if (this.#taker === null) {
      return;
    }
    this.#isGiven = false;
    try {
      this.#taker.turn();
    } catch (error) {
      this.group.reportTaskError(error);
    }
  }

  static #enqueue(this: void, signal: TurnSignal): void {
    signal.#dispatcher.enqueue(signal);
  }
}
