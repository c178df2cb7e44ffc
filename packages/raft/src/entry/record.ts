// Hot path: per entry. No closures, no promises, no views.
import { crc32 } from "@dt/codec";
import { readUint64, writeUint64, writeInt32 } from "@dt/codec/internal";

/**
 * The size of a log record's header. Records have the same layout on the wire and on disk. Integers are big-endian.
 *
 * ```
 *  0  4  length       40 + payload bytes, without the padding; 0 = no record here
 *  4  4  header crc   crc-32 of bytes [0,4) then [8,40), seeded with the previous entry's header crc
 *  8  1  type         EntryType
 *  9  1  flags        0 in this version
 * 10  2  bizType      meaning of the payload, chosen by the state machine
 * 12  8  term
 * 20  8  index
 * 28  8  timestamp    wall clock of the leader, milliseconds since the epoch
 * 36  4  payload crc  crc-32 of the payload
 * 40  .. payload, then zeros to a multiple of 8
 * ```
 *
 * The header crc covers the payload crc and is seeded with its predecessor's, so the value at an
 * index, called the chain checksum, covers every byte of the log up to that index.
 */
export const RECORD_HEADER_BYTES = 40;
/** Records are padded to a multiple of this many bytes. */
export const RECORD_ALIGNMENT = 8;

/** The chain checksum before the first entry of a log. */
export const INITIAL_CHAIN = 0;

/**
 * The type of a log entry.
 *
 * - `normal`: a command for the state machine
 * - `noop`: the first entry of a leader's term
 * - `config`: a membership configuration, see `ConfigPayload`
 * - `session`: like `normal`, with a session prefix before the payload
 * - `level`: raises the group's feature level
 */
export const EntryType = { normal: 1, noop: 2, config: 3, session: 4, level: 5 } as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

/** Returns the size of a record with `payloadBytes` of payload, including header and padding. */
export function recordBytes(payloadBytes: number): number {
  return (RECORD_HEADER_BYTES + payloadBytes + 7) & ~7;
}

/** Returns the size of a record including padding, given its length field. */
export function storedBytes(length: number): number {
  return (length + 7) & ~7;
}

/** Reads the length of the record at offset `at`: header and payload, without padding. */
export function recordLength(buf: Buffer, at: number): number {
  return buf.readUInt32BE(at);
}

/** Reads the header CRC of the record at offset `at`, which is its chain checksum. */
export function recordHeaderCrc(buf: Buffer, at: number): number {
  return buf.readUInt32BE(at + 4);
}

/** Reads the `EntryType` of the record at offset `at`. */
export function recordType(buf: Buffer, at: number): number {
  return buf.readUInt8(at + 8);
}

/** Reads the `bizType` of the record at offset `at`. */
export function recordBizType(buf: Buffer, at: number): number {
  return buf.readUInt16BE(at + 10);
}

/** Reads the term of the record at offset `at`. */
export function recordTerm(buf: Buffer, at: number): number {
  return readUint64(buf, at + 12);
}

/** Reads the log index of the record at offset `at`. */
export function recordIndex(buf: Buffer, at: number): number {
  return readUint64(buf, at + 20);
}

/** Reads the timestamp of the record at offset `at`, in milliseconds since the epoch. */
export function recordTimestamp(buf: Buffer, at: number): number {
  return readUint64(buf, at + 28);
}

/** Reads the payload CRC of the record at offset `at`. */
export function recordPayloadCrc(buf: Buffer, at: number): number {
  return buf.readUInt32BE(at + 36);
}

/** Computes the header CRC that the record at `at` must have after an entry with chain checksum `prevChain`. */
export function chainAfter(buf: Buffer, at: number, prevChain: number): number {
  return crc32(buf, at + 8, at + RECORD_HEADER_BYTES, crc32(buf, at, at + 4, prevChain));
}

/**
 * Writes the header for a payload that is already at `at + 40`, and zeros the padding. `payloadCrc`
 * is the CRC-32 of the payload. Returns the new chain checksum.
 */
export function sealRecord(
  buf: Buffer,
  at: number,
  payloadBytes: number,
  payloadCrc: number,
  type: number,
  bizType: number,
  term: number,
  index: number,
  timestampMs: number,
  prevChain: number,
): number {
  draftRecord(buf, at, payloadBytes, payloadCrc, type, bizType);
  return sealDraft(buf, at, term, index, timestampMs, prevChain);
}

/** The part of `sealRecord` that does not depend on the entry's position in the log. */
export function draftRecord(
  buf: Buffer,
  at: number,
  payloadBytes: number,
  payloadCrc: number,
  type: number,
  bizType: number,
): void {
  const length = RECORD_HEADER_BYTES + payloadBytes;
  writeInt32(buf, at, length);
  buf[at + 8] = type;
  buf[at + 9] = 0;
  buf.writeUInt16BE(bizType, at + 10);
  buf.writeUInt32BE(payloadCrc, at + 36);
  for (let pad = at + length, end = at + storedBytes(length); pad < end; pad++) {
    buf[pad] = 0;
  }
}

/** Completes a record that `draftRecord` started, and returns its chain checksum. */
export function sealDraft(
  buf: Buffer,
  at: number,
  term: number,
  index: number,
  timestampMs: number,
  prevChain: number,
): number {
  writeUint64(buf, at + 12, term);
  writeUint64(buf, at + 20, index);
  writeUint64(buf, at + 28, timestampMs);
  const chain = chainAfter(buf, at, prevChain);
  writeInt32(buf, at + 4, chain);
  return chain;
}
