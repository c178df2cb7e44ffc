import { readUint64 } from "@dt/codec";
import { cutBatch, type EntryBatch, sliceBatch } from "./entry-batch.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordIndex,
  recordLength,
  recordTerm,
  storedBytes,
} from "./record.ts";

/**
 * Release a21dfb20 stored new entries of many groups in bundles. These exports remain for custom
 * logs that did the same. A bundle is a sequence of items. Each item has consecutive normal or
 * session entries of one group and one term. Integers are big-endian.
 *
 * ```
 *  0  4  group id
 *  4  4  record bytes
 *  8  4  chain          of the entry before the first one
 * 12  8  incarnation    of the group
 * 20  8  commit index   of the leader
 * 28  .. records        see record.ts
 * ```
 */
const ITEM_HEAD_BYTES = 28;

/**
 * Iterates over the items of a bundle. The fields describe the current item, whose records are `[start, end)` of `buf`.
 */
export class ItemCursor {
  readonly buf: Buffer;
  start = 0;
  end: number;
  groupId = 0;
  incarnation = 0;
  commitIndex = 0;
  term = 0;
  firstIndex = 0;
  lastIndex = 0;
  prevChain = 0;
  chain = 0;
  readonly #bundleEnd: number;

  constructor(buf: Buffer, start: number, end: number) {
    this.buf = buf;
    this.end = start;
    this.#bundleEnd = end;
  }

  /** After `next` has returned false: true at the end of the bundle, false at an invalid item. */
  get isAtEnd(): boolean {
    return this.end === this.#bundleEnd;
  }

  /** Advances to the next item. Returns false if there is none. */
  next(): boolean {
    const { buf, end: at } = this;
    const start = at + ITEM_HEAD_BYTES;
    if (start + RECORD_HEADER_BYTES > this.#bundleEnd) {
      return false;
    }
    const end = start + buf.readUInt32BE(at + 4);
    this.term = recordTerm(buf, start);
    this.firstIndex = recordIndex(buf, start);
    if (end > this.#bundleEnd || !this.#walk(start, end)) {
      return false;
    }
    this.start = start;
    this.end = end;
    this.groupId = buf.readUInt32BE(at);
    this.prevChain = buf.readUInt32BE(at + 8);
    this.incarnation = readUint64(buf, at + 12);
    this.commitIndex = readUint64(buf, at + 20);
    return true;
  }

  /** Returns a view of the item's records. */
  batch(): EntryBatch {
    const { buf, start, end, firstIndex, lastIndex, term, prevChain, chain } = this;
    return cutBatch(buf, start, end, firstIndex, lastIndex, term, prevChain, chain, undefined);
  }

  /** Returns a view of the item, including its header. */
  bytes(): Buffer {
    return this.buf.subarray(this.start - ITEM_HEAD_BYTES, this.end);
  }

  /** Returns false unless the range consists of complete, consecutive normal or session records. */
  #walk(start: number, end: number): boolean {
    const { buf } = this;
    for (let at = start, index = this.firstIndex; at + RECORD_HEADER_BYTES <= end; index++) {
      const length = recordLength(buf, at);
      const isNext =
        at === start || (recordIndex(buf, at) === index && recordTerm(buf, at) === this.term);
      const type = buf[at + 8];
      const isWrite = type === EntryType.normal || type === EntryType.session;
      if (length < RECORD_HEADER_BYTES || length > end - at || !isNext || !isWrite) {
        return false;
      }
      this.lastIndex = index;
      this.chain = recordHeaderCrc(buf, at);
      at += storedBytes(length);
      if (at === end) {
        return true;
      }
    }
    return false;
  }
}

/** Returns the parts of `bundled` (oldest first) that continue a log that ends at (lastIndex, lastChain). */
export function continuing(
  bundled: readonly EntryBatch[],
  lastIndex: number,
  lastChain: number,
): EntryBatch[] {
  const batches: EntryBatch[] = [];
  let index = lastIndex;
  let chain = lastChain;
  for (const batch of bundled) {
    // After a crash, the log may contain only part of a batch.
    const hasNext = batch.firstIndex <= index + 1 && index < batch.lastIndex;
    const rest = hasNext ? sliceBatch(batch, index + 1, batch.lastIndex) : null;
    if (rest?.prevChain === chain) {
      batches.push(rest);
      index = rest.lastIndex;
      chain = rest.chain;
    }
  }
  return batches;
}
