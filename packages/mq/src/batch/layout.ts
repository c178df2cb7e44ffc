import { joinInt64 } from "@dt/codec";

/**
 * Kafka's record batch, version 2: the same bytes from a producer to the disk and on to a consumer. All integers
 * big-endian.
 *
 * ```
 *  0  8  base offset          of the first record; the place in the log says it, so a stored one means nothing
 *  8  4  length               bytes from 12 on
 * 12  4  leader epoch         as the base offset
 * 16  1  magic                2
 * 17  4  crc                  CRC-32C of everything from 21 on
 * 21  2  attributes           bits 0-2 codec, 3 times are those of the append, 4 transactional, 5 control
 * 23  4  last offset delta    records - 1
 * 27  8  base timestamp       milliseconds since the epoch, of the first record
 * 35  8  max timestamp
 * 43  8  producer id          -1 for none
 * 51  2  producer epoch       -1 for none
 * 53  4  base sequence        -1 for none
 * 57  4  records
 * 61  .. the records, as one compressed block if there is a codec
 * ```
 */
export const BATCH_HEADER_BYTES = 61;
export const MAGIC = 2;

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

/** Where a fetched batch differs from the stored one: base offset, length and leader epoch. */
export const BROKER_FIELDS_BYTES = 16;

export const CODEC_BITS = 7;

export function recordCount(buf: Buffer, batch: number): number {
  return buf.readInt32BE(batch + BatchField.recordCount);
}

export function maxTimestamp(buf: Buffer, batch: number): number {
  return readInt64(buf, batch + BatchField.maxTimestamp);
}

/** Throws DT_CODEC_UINT64_RANGE beyond -(2^53-1) and 2^53-1. */
export function readInt64(buf: Buffer, at: number): number {
  return joinInt64(buf.readUInt32BE(at), buf.readUInt32BE(at + 4));
}

/** Writes an integer within -(2^53-1) and 2^53-1. */
export function writeInt64(buf: Buffer, at: number, value: number): void {
  buf.writeInt32BE(Math.floor(value / 0x1_0000_0000), at);
  buf.writeUInt32BE(value >>> 0, at + 4);
}
