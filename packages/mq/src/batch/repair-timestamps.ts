import { crc32c } from "@dt/codec/internal";
import { BATCH_HEADER_BYTES, BatchField, codecOf, writeInt64 } from "./layout.ts";
import { MAX_HEADERS, RecordCursor } from "./record-cursor.ts";

const NO_TIMESTAMP = -1;

/**
 * Corrects the timestamps in the header of the batch in buf[start, end), in place. Kafka's brokers compute the max
 * timestamp, so some clients leave it unset or round it. A batch without a base timestamp gets the current time.
 * Returns false if it cannot correct the batch. Otherwise the caller must validate the batch again.
 */
export function repairTimestamps(buf: Buffer, start: number, end: number, nowMs: number): boolean {
  const checksum = (): number => crc32c(buf, start + BatchField.attributes, end);
  if (
    end - start <= BATCH_HEADER_BYTES ||
    buf.readUInt32BE(start + BatchField.crc) !== checksum()
  ) {
    return false;
  }
  const sentMs = Number(buf.readBigInt64BE(start + BatchField.baseTimestamp));
  const baseMs = sentMs === NO_TIMESTAMP ? nowMs : sentMs;
  // `checkPacked` corrects a compressed batch once it has read the records.
  const maxMs = baseMs + (codecOf(buf, start) === 0 ? maxDelta(buf, start, end) : 0);
  if (!Number.isSafeInteger(baseMs) || !Number.isSafeInteger(maxMs)) {
    return false;
  }
  writeInt64(buf, start + BatchField.baseTimestamp, baseMs);
  writeInt64(buf, start + BatchField.maxTimestamp, maxMs);
  buf.writeUInt32BE(checksum(), start + BatchField.crc);
  return true;
}

function maxDelta(buf: Buffer, start: number, end: number): number {
  const cursor = new RecordCursor(MAX_HEADERS);
  cursor.reset(buf, start + BATCH_HEADER_BYTES, end);
  let delta = -Infinity;
  while (cursor.next()) {
    delta = Math.max(delta, cursor.timestampDelta);
  }
  return delta;
}
