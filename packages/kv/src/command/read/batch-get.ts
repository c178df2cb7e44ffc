import type { ByteReader, ByteWriter } from "@dt/codec";
import {
  Rejection,
  rejectionCode,
  rejectionFromWire,
  type RejectionCode,
} from "../../rejection.ts";
import type { Node } from "../../store/node.ts";
import { MAX_BATCH_KEYS } from "../write/batch-put.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd, writeKeyField } from "../key-field.ts";
import {
  leasedKind,
  nodeKind,
  NodeKind,
  readRecordField,
  writeLeaseField,
  writeRecordField,
  type KvNode,
} from "../node-record.ts";
import { decodeReply } from "../reply.ts";

export const BATCH_GET_HEADER_BYTES = 3;
/** Replaces the node kind for a rejected key. */
const REJECTED = 3;

export interface BatchGetRequest {
  readonly keys: readonly string[];
  /** A combination of FLAG_STALE and FLAG_REPLICA. */
  readonly flags: number;
}

/** `u8 flags (1 stale, 16 any replica, 64 with leases) · u16 count`, then per key `u16 keyLength · key`. */
export function encodeBatchGet(writer: ByteWriter, request: BatchGetRequest): void {
  writer.u8(request.flags);
  writer.u16(request.keys.length);
  for (const key of request.keys) {
    writeKeyField(writer, key);
  }
}

/** Validates the batch as a whole. An invalid key is reported in that key's result. */
export function checkBatchGet(buf: Buffer, start: number, end: number): Rejection | 0 {
  if (end - start < BATCH_GET_HEADER_BYTES) {
    return Rejection.requestMalformed;
  }
  const count = buf.readUInt16BE(start + 1);
  if (count > MAX_BATCH_KEYS) {
    return Rejection.batchTooLarge;
  }
  let at = start + BATCH_GET_HEADER_BYTES;
  for (let i = 0; i < count; i++) {
    at = keyFieldEnd(buf, at, end);
    if (at < 0) {
      return Rejection.requestMalformed;
    }
  }
  return at === end ? 0 : Rejection.requestMalformed;
}

/** Calls `each` with the byte range of every key in a validated request. */
export function forEachBatchKey(
  buf: Buffer,
  start: number,
  each: (keyStart: number, keyEnd: number) => void,
): void {
  const count = buf.readUInt16BE(start + 1);
  let at = start + BATCH_GET_HEADER_BYTES;
  for (let i = 0; i < count; i++) {
    const keyEnd = at + KEY_LENGTH_BYTES + buf.readUInt16BE(at);
    each(at + KEY_LENGTH_BYTES, keyEnd);
    at = keyEnd;
  }
}

/** A node, null for an absent key, or a rejection. */
export type BatchGetOutcome = Node | null | Rejection;

/**
 * `u64 revision · u16 count`, then per key `u8 kind (0 absent, 1 value, 2 directory, 3
 * rejected)`, followed by `u32 length · record` for a node or `u8 negated rejection`. With FLAG_LEASES, 16 may be
 * added to the kind, and `u64 lease` follows. The response covers as many leading keys as fit, and at least one.
 */
export function encodeBatchGetReply(
  writer: ByteWriter,
  response: {
    readonly revision: number;
    readonly outcomes: readonly BatchGetOutcome[];
    /** The request has FLAG_LEASES. */
    readonly hasLeases: boolean;
  },
): void {
  writer.u64(response.revision);
  writer.u16(response.outcomes.length);
  for (const outcome of response.outcomes) {
    if (outcome === null) {
      writer.u8(NodeKind.absent);
    } else if (typeof outcome === "number") {
      writer.u8(REJECTED);
      writer.u8(-outcome);
    } else {
      writer.u8(response.hasLeases ? leasedKind(outcome) : nodeKind(outcome));
      writeRecordField(writer, outcome);
      if (response.hasLeases) {
        writeLeaseField(writer, outcome);
      }
    }
  }
}

/** The result for one key of `batchGet`: its node, null if it does not exist, or a rejection code. */
export type BatchGetResult =
  | { readonly isOk: true; readonly node: KvNode | null }
  | { readonly isOk: false; readonly code: RejectionCode };

export interface BatchGetReply {
  /** Revision of the tree that was read. */
  readonly revision: number;
  /** Results for the leading keys of the request, at least one. */
  readonly results: readonly BatchGetResult[];
}

export function decodeBatchGetReply(body: Buffer, start: number, end: number): BatchGetReply {
  return decodeReply(body, start, end, readBatch);
}

function readBatch(reader: ByteReader): BatchGetReply {
  const revision = reader.u64();
  const count = reader.u16();
  const results: BatchGetResult[] = [];
  for (let i = 0; i < count; i++) {
    results.push(readResult(reader));
  }
  return { revision, results };
}

function readResult(reader: ByteReader): BatchGetResult {
  const kind = reader.u8();
  switch (kind) {
    case NodeKind.absent:
      return { isOk: true, node: null };
    case REJECTED:
      return { isOk: false, code: rejectionCode(rejectionFromWire(reader.u8())) };
    default:
      return { isOk: true, node: readRecordField(reader, kind) };
  }
}
