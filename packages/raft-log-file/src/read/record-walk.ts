// Hot path: per record of a read. No closures, no views.
import {
  chainAfter,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordIndex,
  recordLength,
  storedBytes,
} from "@dt/raft/internal";
import { FRAME_BYTES, FRAME_MARKER } from "../format/flush-frame.ts";
import type { IndexPoint } from "../segment/segment-index.ts";

/** The position of a record in a buffer, and the chain of the preceding entry. */
export interface RecordPosition {
  readonly at: number;
  readonly prevChain: number;
}

/** Skips from an index point to the record at `index`. Returns null if it is not in `buf`. */
export function locate(buf: Buffer, point: IndexPoint, index: number): RecordPosition | null {
  let next = point.index;
  let prevChain = point.prevChain;
  for (let at = skipFrames(buf, 0); at + RECORD_HEADER_BYTES <= buf.length;) {
    const length = recordLength(buf, at);
    const end = at + storedBytes(length);
    if (length < RECORD_HEADER_BYTES || end > buf.length) {
      return null;
    }
    const headerCrc = recordHeaderCrc(buf, at);
    if (next === index) {
      const isGood = chainAfter(buf, at, prevChain) === headerCrc && recordIndex(buf, at) === index;
      return isGood ? { at, prevChain } : null;
    }
    prevChain = headerCrc;
    next++;
    at = skipFrames(buf, end);
  }
  return null;
}

/**
 * Makes up to `count` records from `start` contiguous by removing the frames between them. Stops at
 * `maxBytes`, but always includes the first record. Returns the end of the last.
 */
export function pack(buf: Buffer, start: number, count: number, maxBytes: number): number {
  let to = start;
  let at = start;
  for (let left = count; left > 0; left--) {
    at = skipFrames(buf, at);
    if (at + RECORD_HEADER_BYTES > buf.length) {
      return to;
    }
    const bytes = storedBytes(recordLength(buf, at));
    const isTooMuch = to > start && to - start + bytes > maxBytes;
    if (bytes < RECORD_HEADER_BYTES || at + bytes > buf.length || isTooMuch) {
      return to;
    }
    if (at !== to) {
      buf.copyWithin(to, at, at + bytes);
    }
    at += bytes;
    to += bytes;
  }
  return to;
}

function skipFrames(buf: Buffer, at: number): number {
  let pos = at;
  while (pos + FRAME_BYTES <= buf.length && buf.readUInt32BE(pos) === FRAME_MARKER) {
    pos += FRAME_BYTES;
  }
  return pos;
}
