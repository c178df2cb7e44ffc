// Hot path: per message. Bench: apps/bench mq. No closures, and only the promise that a loop awaits.
import type { ReceivedMessage } from "./received-message.ts";

/** Messages that were fetched together, and a loop's progress through them. */
export interface MessageRun {
  readonly messages: readonly ReceivedMessage[];
  /**
   * Marks the messages before `at` as processed and requests the one at `at`. Returns false if it cannot be delivered.
   */
  hand(at: number): boolean;
}

/** Yields the messages of runs one at a time. An async generator takes three times as long per message. */
export class MessageIterator implements AsyncIterableIterator<ReceivedMessage, void, void> {
  readonly #runs: AsyncGenerator<MessageRun, void, void>;
  #run: MessageRun | null = null;
  #next = 0;
  /** Set while a call of `next` waits for a message. */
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

  /** Returns null at the end of the run. */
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

  /** Returns null when there are no more runs. */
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
