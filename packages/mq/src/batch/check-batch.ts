// Hot path: per batch, and per record of an uncompressed batch. Bench: bench/batch.bench.ts. No views.
import type { RejectionCode } from "../rejection.ts";
import { crc32c } from "@dt/codec/internal";
import {
  BATCH_HEADER_BYTES,
  BatchField,
  CODEC_BITS,
  codecOf,
  MAGIC,
  maxTimestamp,
  readInt64,
} from "./layout.ts";
import { MAX_HEADERS, RecordCursor } from "./record-cursor.ts";

/** Bits 0 to 2. The other bits are reserved for the broker or unknown to this version. */
const ALLOWED_ATTRIBUTES = CODEC_BITS;
const MAX_CODEC = 4;
/** The largest high word of a safe integer. */
const MAX_HIGH = 0x1f_ffff;

/** Information collected while the records are validated. */
interface BatchFacts {
  /** False for a compressed batch, whose records are not read. */
  hasHeaders: boolean;
  /** Whether a record has no key. Also false for a compressed batch. */
  lacksKey?: boolean;
}

const cursor = new RecordCursor(MAX_HEADERS);

/**
 * Validates the batch in buf[start, end) and returns a rejection code, or null if it is valid. The check is
 * strict because offsets are derived from the record count and consumers trust stored batches. The
 * records of a compressed batch are left to `checkPacked`.
 */
export function checkBatch(
  buf: Buffer,
  start: number,
  end: number,
  facts: BatchFacts = { hasHeaders: false },
): RejectionCode | null {
  facts.hasHeaders = false;
  facts.lacksKey = false;
  if (
    end - start <= BATCH_HEADER_BYTES ||
    buf.readInt32BE(start + BatchField.length) !== end - start - BatchField.leaderEpoch
  ) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  if (buf[start + BatchField.magic] !== MAGIC) {
    return "DT_MQ_BATCH_NOT_SUPPORTED";
  }
  const attributesAt = start + BatchField.attributes;
  if (buf.readUInt32BE(start + BatchField.crc) !== crc32c(buf, attributesAt, end)) {
    return "DT_MQ_BATCH_CRC";
  }
  const attributes = buf.readUInt16BE(attributesAt);
  const codec = attributes & CODEC_BITS;
  if ((attributes & ~ALLOWED_ATTRIBUTES) !== 0 || codec > MAX_CODEC) {
    return "DT_MQ_BATCH_NOT_SUPPORTED";
  }
  const count = buf.readInt32BE(start + BatchField.recordCount);
  if (count < 1 || buf.readInt32BE(start + BatchField.lastOffsetDelta) !== count - 1) {
    return "DT_MQ_BATCH_COUNT";
  }
  if (
    !isTime(buf, start + BatchField.baseTimestamp) ||
    !isTime(buf, start + BatchField.maxTimestamp)
  ) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  if (!isProducer(buf, start)) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  return codec === 0 ? checkRecords(buf, start, end, count, facts) : null;
}

/** Whether the valid batch in buf[start, end) is uncompressed and has no record with a value. */
export function hasOnlyTombstones(buf: Buffer, start: number, end: number): boolean {
  if (codecOf(buf, start) !== 0) {
    return false;
  }
  cursor.reset(buf, start + BATCH_HEADER_BYTES, end);
  while (cursor.next()) {
    if (cursor.valueStart >= 0) {
      return false;
    }
  }
  return true;
}

function checkRecords(
  buf: Buffer,
  start: number,
  end: number,
  count: number,
  facts: BatchFacts,
): RejectionCode | null {
  let maxDelta = -Infinity;
  let found = 0;
  cursor.reset(buf, start + BATCH_HEADER_BYTES, end);
  while (cursor.next()) {
    if (cursor.offsetDelta !== found) {
      return "DT_MQ_BATCH_COUNT";
    }
    if (cursor.timestampDelta > maxDelta) {
      maxDelta = cursor.timestampDelta;
    }
    facts.hasHeaders ||= cursor.headerCount > 0;
    facts.lacksKey ||= cursor.keyStart < 0;
    found++;
  }
  if (cursor.isTorn) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  if (found !== count) {
    return "DT_MQ_BATCH_COUNT";
  }
  const baseTimestamp = readInt64(buf, start + BatchField.baseTimestamp);
  return baseTimestamp + maxDelta === maxTimestamp(buf, start) ? null : "DT_MQ_BATCH_MALFORMED";
}

/** A timestamp must be a non-negative safe integer. */
function isTime(buf: Buffer, at: number): boolean {
  return buf.readUInt32BE(at) <= MAX_HIGH;
}

/** Without a producer id, the epoch and sequence are ignored. Some clients set them to zero. */
function isProducer(buf: Buffer, start: number): boolean {
  const idHigh = buf.readInt32BE(start + BatchField.producerId);
  const epoch = buf.readInt16BE(start + BatchField.producerEpoch);
  const sequence = buf.readInt32BE(start + BatchField.baseSequence);
  if (idHigh === -1) {
    return buf.readInt32BE(start + BatchField.producerId + 4) === -1;
  }
  return idHigh >= 0 && idHigh <= MAX_HIGH && epoch >= 0 && sequence >= 0;
}
