// Hot path: per message. Bench: apps/bench mq. No closures, and the one promise that a loop awaits.
import type { ReceivedMessage } from "./received-message.ts";

/** Messages that came together, and how far a loop is with them. */
export interface MessageRun {
  readonly messages: readonly ReceivedMessage[];
  /** The loop is done with the messages before `at`, and asks for that one. False when it does not get it. */
  hand(at: number): boolean;
}

/**
 * Hands out the messages of runs one by one. An async generator would do the same, and take three times as long for each message.
 */
export class MessageIterator implements AsyncIterableIterator<ReceivedMessage, void, void> {
  readonly #runs: AsyncGenerator<MessageRun, void, void>;
  #run: MessageRun | null = null;
  #next = 0;
  /** Somebody has asked for a message that has not come yet. */
  #waiting: Promise<unknown> | null = null;

  constructor(runs: AsyncGenerator<MessageRun, void, void>) {
    this.#runs = runs;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<ReceivedMessage, void>> {
    if (this.#waiting !== null) {
      const again = (): Promise<IteratorResult<ReceivedMessage, void>> => this.next();
      return this.#waiting.then(again, again);
    }
    const value = this.#take();
    return value === null ? this.#wait() : Promise.resolve({ value, done: false });
  }

  async return(): Promise<IteratorResult<ReceivedMessage, void>> {
    this.#run = null;
    await this.#runs.return();
    return { value: undefined, done: true };
  }

  /** Null at the end of the run. */
  #take(): ReceivedMessage | null {
    const run = this.#run;
    const at = this.#next;
    if (run === null || !run.hand(at)) {
      return null;
    }
    this.#next = at + 1;
    return run.messages[at] ?? null;
  }

  async #wait(): Promise<IteratorResult<ReceivedMessage, void>> {
    const waiting = this.#takeNext();
    this.#waiting = waiting;
    try {
      const value = await waiting;
      return value === null ? { value: undefined, done: true } : { value, done: false };
    } finally {
      this.#waiting = null;
    }
  }

  /** Null when there are no more runs. */
  async #takeNext(): Promise<ReceivedMessage | null> {
    for (;;) {
      const { value: run, done } = await this.#runs.next();
      this.#run = run ?? null;
      this.#next = 0;
      if (done === true) {
        return null;
      }
      const message = this.#take();
      if (message !== null) {
        return message;
      }
    }
  }
}
