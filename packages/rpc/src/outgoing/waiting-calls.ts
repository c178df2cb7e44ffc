import type { WaitingCall } from "./pending-calls.ts";

/** A FIFO queue from which expired calls can be removed at any position. */
export class WaitingCalls {
  #first: WaitingCall | null = null;
  #last: WaitingCall | null = null;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  get first(): WaitingCall | null {
    return this.#first;
  }

  append(waiting: WaitingCall): void {
    waiting.previous = this.#last;
    if (this.#last === null) {
      this.#first = waiting;
    } else {
      this.#last.next = waiting;
    }
    this.#last = waiting;
    this.#count++;
  }

  remove(waiting: WaitingCall): void {
    const { previous, next } = waiting;
    if (previous === null) {
      this.#first = next;
    } else {
      previous.next = next;
    }
    if (next === null) {
      this.#last = previous;
    } else {
      next.previous = previous;
    }
    waiting.previous = null;
    waiting.next = null;
    this.#count--;
  }
}
