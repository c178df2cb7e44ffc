// Hot path: per write. No promises.
import type { EntryBatch, Write } from "@dt/raft";
import type { Done } from "../fs/file-system.ts";

/** A write that waits, and how much of it is done. */
export interface QueuedWrite {
  readonly write: Write;
  readonly done: Done;
  /** Set when the write is to be refused in its turn. */
  refusal: Error | null;
  needsHardState: boolean;
  needsReset: boolean;
  needsTruncation: boolean;
  /** Batches before this one are stored or in flight. */
  batchAt: number;
  /** What is left of the batch at `batchAt` when a part of it is stored or in flight. */
  rest: EntryBatch | null;
  /** The one behind it in its queue. */
  next: QueuedWrite | null;
}

export function queuedWrite(write: Write, done: Done, refusal: Error | null): QueuedWrite {
  return {
    write,
    done,
    refusal,
    needsHardState: write.hardState !== null,
    needsReset: write.reset !== null,
    needsTruncation: write.truncateFrom > 0,
    batchAt: 0,
    rest: null,
    next: null,
  };
}

/** First in, first out. A write is in one queue at a time. */
export class WriteQueue {
  #first: QueuedWrite | null = null;
  #last: QueuedWrite | null = null;

  get first(): QueuedWrite | null {
    return this.#first;
  }

  push(item: QueuedWrite): void {
    if (this.#last === null) {
      this.#first = item;
    } else {
      this.#last.next = item;
    }
    this.#last = item;
  }

  shift(): QueuedWrite | null {
    const item = this.#first;
    if (item !== null) {
      this.#first = item.next;
      this.#last = item.next === null ? null : this.#last;
      item.next = null;
    }
    return item;
  }

  /** Moves the first `count` to the end of `into`. */
  takeInto(count: number, into: WriteQueue): void {
    for (let i = 0; i < count; i++) {
      into.push(this.shift() as QueuedWrite);
    }
  }

  /** Marks everything that waits as refused. */
  rejectAll(refusal: Error): void {
    for (let item = this.#first; item !== null; item = item.next) {
      item.refusal ??= refusal;
    }
  }
}
