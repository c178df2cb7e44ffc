/** What the queue needs of a call. */
interface QueuedCall {
  readonly deadlineMs: number;
  queueSlot: number;
}

/** Below this many taken slots the array is not moved together. */
const COMPACT_AFTER = 1024;

/** Calls that wait, in the order of their start. */
export class CallQueue<Call extends QueuedCall> {
  /** Null where a call was taken off. */
  #calls: (Call | null)[] = [];
  #head = 0;
  /** Slots that were there before the first one of the array: each call knows its own, counted from the beginning. */
  #gone = 0;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  push(call: Call): void {
    call.queueSlot = this.#gone + this.#calls.length;
    this.#calls.push(call);
    this.#count++;
  }

  shift(): Call | null {
    while (this.#head < this.#calls.length) {
      const call = this.#calls[this.#head] ?? null;
      this.#calls[this.#head++] = null;
      if (call !== null) {
        this.#count--;
        this.#compact();
        return call;
      }
    }
    this.#compact();
    return null;
  }

  /** Gives back the call that `shift` has returned last: it stays the first. */
  unshift(call: Call): void {
    if (this.#head === 0) {
      this.#calls.unshift(null);
      this.#gone--;
      this.#head = 1;
    }
    this.#calls[--this.#head] = call;
    call.queueSlot = this.#gone + this.#head;
    this.#count++;
  }

  /** Takes a call off, wherever it is. */
  remove(call: Call): void {
    const at = call.queueSlot - this.#gone;
    if (this.#calls[at] === call) {
      this.#calls[at] = null;
      this.#count--;
    }
  }

  /** Takes off and returns the calls whose deadline has passed. */
  takeExpired(nowMs: number): Call[] {
    const expired: Call[] = [];
    for (let at = this.#head; at < this.#calls.length; at++) {
      const call = this.#calls[at] ?? null;
      if (call !== null && call.deadlineMs <= nowMs) {
        this.remove(call);
        expired.push(call);
      }
    }
    return expired;
  }

  #compact(): void {
    if (this.#head >= COMPACT_AFTER && this.#head * 2 >= this.#calls.length) {
      this.#calls = this.#calls.slice(this.#head);
      this.#gone += this.#head;
      this.#head = 0;
    }
  }
}
