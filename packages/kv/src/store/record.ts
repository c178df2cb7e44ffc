// Hot path: per operation. Bench: bench/store.bench.ts. No closures.
import { readUint64, writeUint64 } from "@dt/codec/internal";

/**
 * The record of a node, which is stored and sent to clients in the same big-endian layout:
 *
 * ```
 *  0  8  createRevision   revision of the write that created the node
 *  8  8  modRevision      revision of the last write
 * 16  8  version          number of writes, including the first
 * 24  8  createdMs        leader timestamps of the first and last write, in ms since the epoch
 * 32  8  updatedMs
 * 40  .. value            value nodes only
 * ```
 */
export const RECORD_HEAD_BYTES = 40;

/** Maximum value size in bytes, 1.5 MiB. */
export const MAX_VALUE_BYTES: number = 3 << 19;
export const FIRST_MAX_VALUE_BYTES: number = 1 << 20;

/**
 * A record with a lease is preceded by the 8-byte lease ID. Slots start at multiples of 16, so the
 * record's offset shows whether it has a lease, and records without one need no flag.
 */
export const LEASE_BYTES = 8;

export function hasLease(recordStart: number): boolean {
  return (recordStart & LEASE_BYTES) !== 0;
}

/** Returns the lease ID of the record at `recordStart`, or null. */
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

/** Writes the head of a new node. */
export function writeNewHead(buf: Buffer, at: number, revision: number, timestampMs: number): void {
  writeUint64(buf, at, revision);
  writeUint64(buf, at + MOD_REVISION_AT, revision);
  writeUint64(buf, at + VERSION_AT, 1);
  writeUint64(buf, at + CREATED_MS_AT, timestampMs);
  writeUint64(buf, at + UPDATED_MS_AT, timestampMs);
}

/** Writes the head of an updated node. Its previous head is at old[oldAt]. */
export function writeNextHead(
  buf: Buffer,
  at: number,
  old: Buffer,
  oldAt: number,
  revision: number,
  timestampMs: number,
): void {
  const from = viewOf(old);
  const to = viewOf(buf);
  to.setBigInt64(at, from.getBigInt64(oldAt));
  setUint64(to, at + MOD_REVISION_AT, revision);
  to.setBigInt64(at + VERSION_AT, BigInt.asIntN(64, from.getBigInt64(oldAt + VERSION_AT) + 1n));
  to.setBigInt64(at + CREATED_MS_AT, from.getBigInt64(oldAt + CREATED_MS_AT));
  setUint64(to, at + UPDATED_MS_AT, timestampMs);
}

/** Like `writeUint64`, without its range check. */
function setUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value / 2 ** 32);
  view.setUint32(at + 4, value);
}

/** Returns a view that is cached on the slab. Writing a head byte by byte takes several times as long. */
function viewOf(slab: Buffer & { view?: DataView }): DataView {
  return (slab.view ??= new DataView(slab.buffer, slab.byteOffset, slab.length));
}

/** The location of a node's record: recordBuf[recordStart, recordEnd). */
export interface RecordHolder {
  recordBuf: Buffer;
  recordStart: number;
  recordEnd: number;
}
