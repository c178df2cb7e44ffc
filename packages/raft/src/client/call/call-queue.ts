interface QueuedCall {
  readonly deadlineMs: number;
  queueSlot: number;
}

/** The array is not compacted until at least this many slots have been consumed. */
const COMPACT_AFTER = 1024;

/** A FIFO queue of waiting calls. */
export class CallQueue<Call extends QueuedCall> {
  /** Null marks a removed call. */
  #calls: (Call | null)[] = [];
  #head = 0;
  /** The number of slots dropped from the front of the array. `queueSlot` is absolute and includes them. */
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

  /** Puts the call last returned by `shift` back at the front. */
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

  sort(compare: (a: Call, b: Call) => number): void {
    const calls = this.takeExpired(Infinity).toSorted(compare);
    calls.forEach((call) => this.push(call));
  }

  /** Removes a call from any position. */
  remove(call: Call): void {
    const at = call.queueSlot - this.#gone;
    if (this.#calls[at] === call) {
      this.#calls[at] = null;
      this.#count--;
    }
  }

  /** Removes and returns the calls whose deadline has passed. */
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
