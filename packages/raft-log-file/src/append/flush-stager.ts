// Hot path: per write. No closures, no promises.
import type { EntryBatch } from "@dt/raft";
import { recordLength, sliceBatch, storedBytes } from "@dt/raft/internal";
import type { FlushBuffer } from "./flush-buffer.ts";
import { LogError } from "../log-error.ts";
import type { QueuedWrite, WriteQueue } from "./write-queue.ts";

/** Maximum record bytes per flush. A single larger batch is flushed alone. */
const MAX_FLUSH_BYTES = 4 << 20;

/** Maximum batches per flush, which is the operating system's limit for a vectored write. */
const MAX_FLUSH_PARTS = 1024;

/**
 * Selects the contents of the next flush: the queued writes up to the first one that needs
 * preparation. The queue is unchanged until `commit`.
 */
export class FlushStager {
  readonly #queue: WriteQueue;
  readonly #flush: FlushBuffer;
  /** The number of completely staged writes. */
  #count = 0;
  /** How much of the following write is staged. */
  #batchAt = 0;
  #rest: EntryBatch | null = null;

  constructor(queue: WriteQueue, flush: FlushBuffer) {
    this.#queue = queue;
    this.#flush = flush;
  }

  /** The number of completely staged writes. */
  get count(): number {
    return this.#count;
  }

  /**
   * Stages at most `room` bytes of entries that continue the log at `nextIndex` and `chain`. With `wholeWrites`, no
   * write is staged partially. A write that does not continue the log is rejected when it reaches the head of the
   * queue.
   */
  stage(nextIndex: number, chain: number, room: number, wholeWrites: boolean): void {
    this.#flush.clear();
    this.#count = 0;
    let index = nextIndex;
    let lastChain = chain;
    for (let item = this.#queue.first; item !== null; item = item.next) {
      this.#batchAt = item.batchAt;
      this.#rest = item.rest;
      const mustWait = item.needsHardState || item.needsReset || item.needsTruncation;
      const isReady = item.rejection === null && !mustWait;
      if (!isReady || (wholeWrites && this.#flush.recordBytes + entryBytes(item) > room)) {
        return;
      }
      const { batches } = item.write;
      while (this.#batchAt < batches.length) {
        const batch = this.#rest ?? (batches[this.#batchAt] as EntryBatch);
        if (batch.firstIndex !== index || batch.prevChain !== lastChain) {
          this.#reject(item, index, batch);
          return;
        }
        if (!this.#add(batch, room)) {
          return;
        }
        index = batch.lastIndex + 1;
        lastChain = batch.chain;
      }
      this.#count++;
      this.#batchAt = 0;
      this.#rest = null;
    }
  }

  /** Moves the staged writes from the queue to the end of `into`. */
  commit(into: WriteQueue): void {
    this.#queue.takeInto(this.#count, into);
    const next = this.#queue.first;
    if (next !== null) {
      next.batchAt = this.#batchAt;
      next.rest = this.#rest;
    }
  }

  /** Stages a batch. Returns false if the flush is full. */
  #add(batch: EntryBatch, room: number): boolean {
    const left = room - this.#flush.recordBytes;
    if (batch.bytes.length > left) {
      this.#addPart(batch, left);
      return false;
    }
    const { parts, recordBytes } = this.#flush;
    const isTooLarge = recordBytes + batch.bytes.length > MAX_FLUSH_BYTES;
    if (recordBytes > 0 && (isTooLarge || parts.length === MAX_FLUSH_PARTS)) {
      return false;
    }
    this.#flush.add(batch);
    this.#batchAt++;
    this.#rest = null;
    return true;
  }

  /** Stages as many whole records of a batch as fit into `room`. */
  #addPart(batch: EntryBatch, room: number): void {
    let lastIndex = batch.firstIndex - 1;
    for (let at = 0; at < room; lastIndex++) {
      at += storedBytes(recordLength(batch.bytes, at));
      if (at > room) {
        break;
      }
    }
    if (lastIndex >= batch.firstIndex) {
      this.#flush.add(sliceBatch(batch, batch.firstIndex, lastIndex));
      this.#rest = sliceBatch(batch, lastIndex + 1, batch.lastIndex);
    }
  }

  #reject(item: QueuedWrite, expectedIndex: number, batch: EntryBatch): void {
    if (this.#count === 0 && this.#flush.recordBytes === 0) {
      item.rejection = new LogError({ code: "DT_LOG_GAP", expectedIndex, index: batch.firstIndex });
    }
  }
}

function entryBytes(item: QueuedWrite): number {
  let bytes = item.rest === null ? 0 : item.rest.bytes.length;
  const { batches } = item.write;
  for (let i = item.batchAt + (item.rest === null ? 0 : 1); i < batches.length; i++) {
    bytes += (batches[i] as EntryBatch).bytes.length;
  }
  return bytes;
}
