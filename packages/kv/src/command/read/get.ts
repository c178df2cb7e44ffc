// Hot path: per operation. Bench: bench/handlers.bench.ts. No closures.
import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import type { Freshness } from "@dt/raft";
import type { Node } from "../../store/node.ts";
import { LEASE_BYTES } from "../../store/record.ts";
import {
  LEASED_NODE,
  leasedKind,
  nodeKind,
  NodeKind,
  readRecord,
  writeLeaseField,
  writeRecord,
  type KvNode,
} from "../node-record.ts";

export const GET_FLAGS_BYTES = 1;
const KIND_BYTES = 1;
const FRESHNESS_BYTES = 16;
const UNKNOWN_AGE = Number.MAX_SAFE_INTEGER;

/** The argument of `encodeGet`. */
export interface GetRequest {
  readonly key: string;
  /** A combination of FLAG_STALE (1), FLAG_REPLICA (16), FLAG_FRESHNESS (32) and FLAG_LEASES (64). */
  readonly flags: number;
}

/** Encodes a get request: `u8 flags (1 stale, 16 any replica, 32 with freshness, 64 with leases) · key`. */
export function encodeGet(writer: ByteWriter, request: GetRequest): void {
  writer.u8(request.flags);
  writer.utf8(request.key);
}

/** `u8 kind (0 absent, 1 value, 2 directory)`, then the record of the node. */
export function encodeGetReply(writer: ByteWriter, node: Node | null): void {
  if (node === null) {
    writer.u8(NodeKind.absent);
  } else {
    writer.u8(nodeKind(node));
    writeRecord(writer, node);
  }
}

/** Like `encodeGetReply`, but adds 16 to the kind if `u64 lease` follows the record. */
export function encodeLeasedGetReply(writer: ByteWriter, node: Node | null): void {
  const at = writer.pos;
  encodeGetReply(writer, node);
  if (node !== null) {
    writer.buf[at] = leasedKind(node);
    writeLeaseField(writer, node);
  }
}

/** The result of a stale read, with the freshness of the replica. */
export interface StaleNode {
  readonly node: KvNode | null;
  /** The last log index that the replica has applied. */
  readonly appliedIndex: number;
  /** Milliseconds since the replica was last known to be up to date, or Infinity if that is unknown. */
  readonly ageMs: number;
}

/** `u64 applied index · u64 age in ms, 2^53-1 for unknown`, then the node (see `encodeGetReply`). */
export function encodeFreshGetReply(
  writer: ByteWriter,
  { node, freshness }: { readonly node: Node | null; readonly freshness: Freshness },
): void {
  const { appliedIndex, ageMs } = freshness;
  writer.u64(appliedIndex);
  writer.u64(ageMs === Infinity ? UNKNOWN_AGE : Math.ceil(ageMs));
  encodeGetReply(writer, node);
}

export function decodeStaleGetReply(body: Buffer, start: number, end: number): StaleNode {
  if (end - start < FRESHNESS_BYTES) {
    throw new RangeError("the response to a stale read lacks its freshness fields");
  }
  const ageMs = readUint64(body, start + 8);
  return {
    appliedIndex: readUint64(body, start),
    ageMs: ageMs === UNKNOWN_AGE ? Infinity : ageMs,
    node: decodeGetReply(body, start + FRESHNESS_BYTES, end),
  };
}

/** Decodes the response to a get. Returns null if the key does not exist. */
export function decodeGetReply(body: Buffer, start: number, end: number): KvNode | null {
  const kind = start < end ? (body[start] as number) : -1;
  if (kind === NodeKind.absent && end - start === KIND_BYTES) {
    return null;
  }
  const recordStart = start + KIND_BYTES;
  if (kind >= LEASED_NODE && end - recordStart > LEASE_BYTES) {
    const node = readRecord(kind - LEASED_NODE, body, recordStart, end - LEASE_BYTES);
    return { ...node, lease: body.readBigUInt64BE(end - LEASE_BYTES) };
  }
  return readRecord(kind, body, recordStart, end);
}
