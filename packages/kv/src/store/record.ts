// Hot path: per operation. Bench: bench/store.bench.ts. No closures.
import { readUint64, writeUint64 } from "@dt/codec";

/**
 * What the tree keeps of a node besides its key, as it is sent to clients: big-endian
 *
 * ```
 *  0  8  createRevision   of the write that created the node
 *  8  8  modRevision      of the last write to it
 * 16  8  version          writes to it since it was created, that one included
 * 24  8  createdMs        times of these two writes as the leader stamped them, milliseconds since the epoch
 * 32  8  updatedMs
 * 40  .. value            of a value node
 * ```
 */
export const RECORD_HEAD_BYTES = 40;

/** Below LARGE_VALUE_LEVEL a replica stores no more than FIRST_MAX_VALUE_BYTES. */
export const MAX_VALUE_BYTES: number = 3 << 19;
export const FIRST_MAX_VALUE_BYTES: number = 1 << 20;

/**
 * The id of its lease stands right before a record that has one, 8 bytes. Places of records begin at multiples of 16, so the
 * start of the record tells, and all others need nothing for it.
 */
export const LEASE_BYTES = 8;

export function hasLease(recordStart: number): boolean {
  return (recordStart & LEASE_BYTES) !== 0;
}

/** The lease of the record that begins at `recordStart`; null for none. */
export function readLease(buf: Buffer, recordStart: number): bigint | null {
  return hasLease(recordStart) ? buf.readBigUInt64BE(recordStart - LEASE_BYTES) : null;
}

const MOD_REVISION_AT = 8;
const VERSION_AT = 16;
const CREATED_MS_AT = 24;
const UPDATED_MS_AT = 32;

export function readCreateRevision(buf: Buffer, at: number): number {
  return readUint64(buf, at);
}

export function readModRevision(buf: Buffer, at: number): number {
  return readUint64(buf, at + MOD_REVISION_AT);
}

export function readVersion(buf: Buffer, at: number): number {
  return readUint64(buf, at + VERSION_AT);
}

export function readCreatedMs(buf: Buffer, at: number): number {
  return readUint64(buf, at + CREATED_MS_AT);
}

export function readUpdatedMs(buf: Buffer, at: number): number {
  return readUint64(buf, at + UPDATED_MS_AT);
}

/** Writes the head of a node that is created now. */
export function writeNewHead(buf: Buffer, at: number, revision: number, timestampMs: number): void {
  writeUint64(buf, at, revision);
  writeUint64(buf, at + MOD_REVISION_AT, revision);
  writeUint64(buf, at + VERSION_AT, 1);
  writeUint64(buf, at + CREATED_MS_AT, timestampMs);
  writeUint64(buf, at + UPDATED_MS_AT, timestampMs);
}

/** Writes the head of a node that is written once more; its head of before is at old[oldAt]. */
export function writeNextHead(
  buf: Buffer,
  at: number,
  old: Buffer,
  oldAt: number,
  revision: number,
  timestampMs: number,
): void {
  for (let i = 0; i < 8; i++) {
    buf[at + i] = old[oldAt + i] as number;
    buf[at + CREATED_MS_AT + i] = old[oldAt + CREATED_MS_AT + i] as number;
  }
  writeUint64(buf, at + MOD_REVISION_AT, revision);
  writeUint64(buf, at + VERSION_AT, readVersion(old, oldAt) + 1);
  writeUint64(buf, at + UPDATED_MS_AT, timestampMs);
}

/** The location of a node's record: recordBuf[recordStart, recordEnd). */
export interface RecordHolder {
  recordBuf: Buffer;
  recordStart: number;
  recordEnd: number;
}
