// Hot path: per turn. Bench: dt bench groups. No closures, no allocation.
import type { Dispatcher, FiberGroup, Runnable } from "@dt/fiber";
import { outsideCalls } from "../sessions/session-call.ts";

export interface TurnTaker {
  turn(): void;
}

/**
 * Schedules one turn of a group, however many events arrive. The dispatcher runs the turn directly,
 * because waking a fiber would cost a node with many groups 5% of its time. The turn runs outside
 * any session call, whichever handler raised the signal.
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

  /** A turn is scheduled. */
  get isGiven(): boolean {
    return this.#isGiven;
  }

  /** Starts running turns and schedules the first. */
  start(taker: TurnTaker): void {
    this.#taker = taker;
    this.#dispatcher.enqueue(this);
  }

  /** Stops running turns. */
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
