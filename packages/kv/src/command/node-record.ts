// Hot path: per operation. Bench: bench/handlers.bench.ts. No closures.
// Buffer is imported because the global is a getter, which would run for each node.
import { Buffer } from "node:buffer";
import type { ByteReader, ByteWriter } from "@dt/codec";
import { KvError } from "../errors.ts";
import { ValueNode, type Node } from "../store/node.ts";
import {
  hasLease,
  LEASE_BYTES,
  readCreatedMs,
  readCreateRevision,
  readModRevision,
  readUpdatedMs,
  readVersion,
  RECORD_HEAD_BYTES,
} from "../store/record.ts";

export const NodeKind = { absent: 0, value: 1, directory: 2 } as const;
/** Added to the kind of a node whose record is followed by the id of its lease. */
export const LEASED_NODE = 16;

/** The metadata of a node. */
interface NodeFields {
  /** Revision of the write that created the node. */
  readonly createRevision: number;
  /** Revision of the last write to the node. */
  readonly modRevision: number;
  /** Number of writes to the node since it was created. */
  readonly version: number;
  /**
   * Time of the first write by the leader's clock, in milliseconds since the epoch. `updatedMs` is
   * that of the last write.
   */
  readonly createdMs: number;
  readonly updatedMs: number;
  /** The ID of the attached lease, if any. */
  readonly lease?: bigint;
}

/** A value and its metadata. */
export interface KvValue extends NodeFields {
  readonly kind: "value";
  readonly value: Buffer;
}

/** A directory and its metadata. */
export interface KvDirectory extends NodeFields {
  readonly kind: "directory";
}

/** The value or directory stored under a key. */
export type KvNode = KvValue | KvDirectory;

export function nodeKind(node: Node): number {
  return node instanceof ValueNode ? NodeKind.value : NodeKind.directory;
}

/** Writes a node's record in its stored form: metadata, then value. */
export function writeRecord(writer: ByteWriter, node: Node): void {
  const { recordBuf, recordEnd, recordStart } = node;
  const bytes = recordEnd - recordStart;
  writer.ensure(bytes);
  recordBuf.copy(writer.buf, writer.pos, recordStart, recordEnd);
  writer.pos += bytes;
}

/** Reads the record in buf[start, end) and copies the value. Throws DT_KV_BAD_REPLY if the record is malformed. */
export function readRecord(kind: number, buf: Buffer, start: number, end: number): KvNode {
  const hasHead = end - start >= RECORD_HEAD_BYTES;
  if (!hasHead || (kind !== NodeKind.value && kind !== NodeKind.directory)) {
    throw new KvError({ code: "DT_KV_BAD_REPLY" });
  }
  const createRevision = readCreateRevision(buf, start);
  const modRevision = readModRevision(buf, start);
  const version = readVersion(buf, start);
  const createdMs = readCreatedMs(buf, start);
  const updatedMs = readUpdatedMs(buf, start);
  if (kind === NodeKind.directory) {
    return { kind: "directory", createRevision, modRevision, version, createdMs, updatedMs };
  }
  const value = Buffer.allocUnsafe(end - start - RECORD_HEAD_BYTES);
  buf.copy(value, 0, start + RECORD_HEAD_BYTES, end);
  return new PlainValue(createRevision, modRevision, version, createdMs, updatedMs, value);
}

type PlainValueMaker = new (
  createRevision: number,
  modRevision: number,
  version: number,
  createdMs: number,
  updatedMs: number,
  value: Buffer,
) => KvValue;

/**
 * Creates the same plain object as the literal `{ kind: "value", ... }`, but avoids V8's
 * allocation-site pretenuring. All results of a batch are alive together, so V8 would allocate the
 * literal in old space, and every value would survive until the next full collection.
 */
const PlainValue = function (
  this: { -readonly [Name in keyof KvValue]: KvValue[Name] },
  createRevision: number,
  modRevision: number,
  version: number,
  createdMs: number,
  updatedMs: number,
  value: Buffer,
): void {
  this.kind = "value";
  this.createRevision = createRevision;
  this.modRevision = modRevision;
  this.version = version;
  this.createdMs = createdMs;
  this.updatedMs = updatedMs;
  this.value = value;
} as unknown as PlainValueMaker;
PlainValue.prototype = Object.prototype;

/** `u32 length · record`, for a record that is followed by more data. */
export function writeRecordField(writer: ByteWriter, node: Node): void {
  writer.u32(node.recordEnd - node.recordStart);
  writeRecord(writer, node);
}

/** Writes the lease ID if the node has one. See LEASED_NODE. */
export function writeLeaseField(writer: ByteWriter, { recordBuf, recordStart }: Node): void {
  if (hasLease(recordStart)) {
    writer.range(recordBuf, recordStart - LEASE_BYTES, recordStart);
  }
}

export function leasedKind(node: Node): number {
  return hasLease(node.recordStart) ? nodeKind(node) | LEASED_NODE : nodeKind(node);
}

/** Reads a record field, and the lease field after it if the kind includes LEASED_NODE. */
export function readRecordField(reader: ByteReader, kind: number): KvNode {
  const length = reader.u32();
  const start = reader.pos;
  reader.skip(length);
  if (kind < LEASED_NODE) {
    return readRecord(kind, reader.buf, start, reader.pos);
  }
  const node = readRecord(kind - LEASED_NODE, reader.buf, start, reader.pos);
  const leaseAt = reader.pos;
  reader.skip(LEASE_BYTES);
  return { ...node, lease: reader.buf.readBigUInt64BE(leaseAt) };
}
