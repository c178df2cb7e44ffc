import { added } from "./short-lists.ts";
import {
  chainAfter,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordIndex,
  recordLength,
  recordPayloadCrc,
  recordTerm,
  storedBytes,
} from "./record.ts";
import { crc32 } from "@dt/codec";
import type { BatchMemory } from "./batch-memory.ts";
import { haveValidChecksums } from "./record-sums.ts";

/** From this size on, one checksum over the whole range is cheaper than two per record. */
const BULK_BYTES = 2048;

/**
 * Consecutive entries of one term, in the record format used on the wire and on disk. A batch is
 * immutable: any holder may keep it, and none may modify its bytes.
 */
export interface EntryBatch {
  /** Index of the first entry. */
  readonly firstIndex: number;
  /** Index of the last entry; never below `firstIndex`. */
  readonly lastIndex: number;
  /** Term of every entry. */
  readonly term: number;
  /** Chain checksum (header CRC) of the entry before `firstIndex`; 0 before index 1. */
  readonly prevChain: number;
  /** Chain checksum of the entry at `lastIndex`. */
  readonly chain: number;
  /** Complete, contiguous records, including padding. */
  readonly bytes: Buffer;
  /**
   * The pooled buffer behind `bytes`, if any. A caller that read the batch from the log may call
   * `release` once nothing uses it. The buffer is then reused for other entries.
   */
  readonly memory?: BatchMemory | undefined;
}

/** Identifies the entries in a range of records. */
export type BatchBounds = Pick<EntryBatch, "firstIndex" | "lastIndex" | "term" | "chain">;

/** The reason why `scanRecords` stopped at a record, with the record's offset and expected index. */
export type RecordFault =
  /** The length is too small, too large or extends past the end. */
  | { readonly reason: "length"; readonly at: number; readonly index: number }
  /** The index or term is out of order. */
  | { readonly reason: "order"; readonly at: number; readonly index: number }
  /** The header CRC does not continue the chain. */
  | { readonly reason: "chain"; readonly at: number; readonly index: number }
  /** The header is valid, but the payload is corrupt. */
  | { readonly reason: "payload"; readonly at: number; readonly index: number };

/** The result of `scanRecords`. */
export interface RecordRun {
  /** The valid records from the start, in one batch per term. */
  readonly batches: EntryBatch[];
  /** The offset after the last valid record. */
  readonly end: number;
  /** The fault that stopped the scan, or null if the whole range is valid. */
  readonly fault: RecordFault | null;
}

/**
 * Scans `[start, end)` as consecutive records that follow (prevIndex, prevTerm, prevChain), and verifies
 * their lengths, order, chain checksums and payload CRCs. The batches are views of `buf`, which must not be
 * modified afterwards. If `memory` is given, each batch holds one reference to it.
 */
export function scanRecords(
  buf: Buffer,
  start: number,
  end: number,
  prevIndex: number,
  prevTerm: number,
  prevChain: number,
  memory?: BatchMemory,
): RecordRun {
  let batches: EntryBatch[] | null = null;
  let index = prevIndex;
  let term = prevTerm;
  let chain = prevChain;
  let at = start;
  let batchStart = start;
  let batchFirst = prevIndex + 1;
  let batchPrevChain = prevChain;
  let fault: RecordFault | null = null;
  const isSound = end - start >= BULK_BYTES && haveValidChecksums(buf, start, end, prevChain);
  while (at < end) {
    const reason = isSound
      ? checkOrder(buf, at, index, term)
      : checkRecord(buf, at, end, index, term, chain);
    if (reason !== null) {
      fault = { reason, at, index: index + 1 };
      break;
    }
    const recordsTerm = recordTerm(buf, at);
    if (recordsTerm !== term) {
      if (at > batchStart) {
        batches = added(
          batches,
          cutBatch(buf, batchStart, at, batchFirst, index, term, batchPrevChain, chain, memory),
        );
      }
      batchStart = at;
      batchFirst = index + 1;
      batchPrevChain = chain;
      term = recordsTerm;
    }
    chain = recordHeaderCrc(buf, at);
    index++;
    at += storedBytes(recordLength(buf, at));
  }
  if (at > batchStart) {
    batches = added(
      batches,
      cutBatch(buf, batchStart, at, batchFirst, index, term, batchPrevChain, chain, memory),
    );
  }
  memory?.shareBetween(batches?.length ?? 0);
  return { batches: batches ?? [], end: at, fault };
}

function checkRecord(
  buf: Buffer,
  at: number,
  end: number,
  prevIndex: number,
  prevTerm: number,
  prevChain: number,
): RecordFault["reason"] | null {
  if (at + RECORD_HEADER_BYTES > end) {
    return "length";
  }
  const length = recordLength(buf, at);
  if (length < RECORD_HEADER_BYTES || at + storedBytes(length) > end) {
    return "length";
  }
  if (chainAfter(buf, at, prevChain) !== recordHeaderCrc(buf, at)) {
    return "chain";
  }
  const isWhole = crc32(buf, at + RECORD_HEADER_BYTES, at + length) === recordPayloadCrc(buf, at);
  return checkOrder(buf, at, prevIndex, prevTerm) ?? (isWhole ? null : "payload");
}

function checkOrder(buf: Buffer, at: number, prevIndex: number, prevTerm: number): "order" | null {
  return recordIndex(buf, at) !== prevIndex + 1 || recordTerm(buf, at) < prevTerm ? "order" : null;
}

/** Wraps the records in `[start, end)` of `buf` as a batch, without copying or verifying them. */
export function cutBatch(
  buf: Buffer,
  start: number,
  end: number,
  firstIndex: number,
  lastIndex: number,
  term: number,
  prevChain: number,
  chain: number,
  memory: BatchMemory | undefined,
): EntryBatch {
  const bytes = start === 0 && end === buf.length ? buf : buf.subarray(start, end);
  return { firstIndex, lastIndex, term, prevChain, chain, bytes, memory };
}

/** Returns the offset of record `index` in `batch.bytes`, or the end for `lastIndex + 1`. */
export function recordOffset(batch: EntryBatch, index: number): number {
  let at = 0;
  for (let i = batch.firstIndex; i < index; i++) {
    at += storedBytes(recordLength(batch.bytes, at));
  }
  return at;
}

/**
 * Returns entries `[firstIndex, lastIndex]` of a batch as a view, or the batch itself if that is
 * all of it. The view and the batch share one reference to their memory.
 */
export function sliceBatch(batch: EntryBatch, firstIndex: number, lastIndex: number): EntryBatch {
  if (firstIndex === batch.firstIndex && lastIndex === batch.lastIndex) {
    return batch;
  }
  let prevChain = batch.prevChain;
  let start = 0;
  for (let i = batch.firstIndex; i < firstIndex; i++) {
    prevChain = recordHeaderCrc(batch.bytes, start);
    start += storedBytes(recordLength(batch.bytes, start));
  }
  let chain = prevChain;
  let end = start;
  for (let i = firstIndex; i <= lastIndex; i++) {
    chain = recordHeaderCrc(batch.bytes, end);
    end += storedBytes(recordLength(batch.bytes, end));
  }
  const { bytes, memory, term } = batch;
  return cutBatch(bytes, start, end, firstIndex, lastIndex, term, prevChain, chain, memory);
}

export function byteLength(batches: readonly EntryBatch[]): number {
  let bytes = 0;
  for (const batch of batches) {
    bytes += batch.bytes.length;
  }
  return bytes;
}
