import { joinInt64 } from "@dt/codec";

/**
 * Kafka's record batch format, version 2. The same bytes travel from the producer to disk and on to
 * the consumer. All integers are big-endian.
 *
 * ```
 *  0  8  base offset          of the first record; derived from the log, so the stored value is ignored
 *  8  4  length               bytes from offset 12 to the end
 * 12  4  leader epoch         derived from the log, like the base offset
 * 16  1  magic                2
 * 17  4  crc                  CRC-32C from offset 21 to the end
 * 21  2  attributes           bits 0-2 codec, 3 log append time, 4 transactional, 5 control
 * 23  4  last offset delta    record count - 1
 * 27  8  base timestamp       of the first record, in milliseconds since the epoch
 * 35  8  max timestamp
 * 43  8  producer id          -1 for none
 * 51  2  producer epoch       -1 for none
 * 53  4  base sequence        -1 for none
 * 57  4  record count
 * 61  .. records, as one compressed block if a codec is set
 * ```
 */
export const BATCH_HEADER_BYTES = 61;
export const MAGIC = 2;
/** The largest size of a batch's records after decompression. Producers, brokers and consumers all apply it. */
export const MAX_UNPACKED_BYTES = 64 << 20;

export const BatchField = {
  baseOffset: 0,
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
} as const;

/** The prefix that the broker rewrites in a fetched batch: base offset, length and leader epoch. */
export const BROKER_FIELDS_BYTES = 16;

export const CODEC_BITS = 7;

/** The id of the batch's compression codec, or 0 for none. */
export function codecOf(buf: Buffer, batch: number): number {
  return buf.readUInt16BE(batch + BatchField.attributes) & CODEC_BITS;
}

export function recordCount(buf: Buffer, batch: number): number {
  return buf.readInt32BE(batch + BatchField.recordCount);
}

export function maxTimestamp(buf: Buffer, batch: number): number {
  return readInt64(buf, batch + BatchField.maxTimestamp);
}

/** Throws DT_CODEC_UINT64_RANGE if the value is not a safe integer. */
export function readInt64(buf: Buffer, at: number): number {
  return joinInt64(buf.readUInt32BE(at), buf.readUInt32BE(at + 4));
}

/** `value` must be a safe integer. */
export function writeInt64(buf: Buffer, at: number, value: number): void {
  buf.writeInt32BE(Math.floor(value / 0x1_0000_0000), at);
  buf.writeUInt32BE(value >>> 0, at + 4);
}
