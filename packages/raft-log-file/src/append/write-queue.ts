// Hot path: per write. No promises.
import type { EntryBatch, Write } from "@dt/raft";
import type { Done } from "../fs/file-system.ts";

/** A queued write and its progress. */
export interface QueuedWrite {
  readonly write: Write;
  readonly done: Done;
  /** Set if the write is to be rejected when its turn comes. */
  rejection: Error | null;
  needsHardState: boolean;
  needsReset: boolean;
  needsTruncation: boolean;
  /** Batches before this one are stored or in flight. */
  batchAt: number;
  /** The remainder of the batch at `batchAt` if part of it is stored or in flight. */
  rest: EntryBatch | null;
  /** The next write in the queue. */
  next: QueuedWrite | null;
}

export function queuedWrite(write: Write, done: Done, rejection: Error | null): QueuedWrite {
  return {
    write,
    done,
    rejection,
    needsHardState: write.hardState !== null,
    needsReset: write.reset !== null,
    needsTruncation: write.truncateFrom > 0,
    batchAt: 0,
    rest: null,
    next: null,
  };
}

/** A FIFO queue. A write is in at most one queue at a time. */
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

  /** Marks all queued writes as rejected. */
  rejectAll(rejection: Error): void {
    for (let item = this.#first; item !== null; item = item.next) {
      item.rejection ??= rejection;
    }
  }
}
