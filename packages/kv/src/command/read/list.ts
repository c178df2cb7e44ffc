import type { ByteReader, ByteWriter } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { checkKey, isBelow, keyStart, readKey, type ByteKey } from "../../store/byte-key.ts";
import type { Page } from "../../store/query/range-page.ts";
import { FLAG_LEASES } from "../numbers.ts";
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

const FLAG_RECURSIVE = 2;
const FLAG_KEYS_ONLY = 4;
const FLAG_COUNT_ONLY = 8;
const FLAG_MORE = 1;
const HEADER_BYTES = 5;

export interface ListRequest {
  readonly directory: string;
  /** "" for the first page. */
  readonly startAfter: string;
  /** 0 means the server's page size. */
  readonly limit: number;
  readonly isRecursive: boolean;
  readonly isKeysOnly: boolean;
  readonly isCountOnly: boolean;
  /** A combination of FLAG_STALE and FLAG_REPLICA. */
  readonly flags: number;
}

/** `u8 flags (1 stale, 16 any replica, 2 recursive, 4 keys only, 8 count only, 64 with leases) · u32 limit · u16 keyLength · directory · startAfter` */
export function encodeList(writer: ByteWriter, request: ListRequest): void {
  writer.u8(
    request.flags |
      (request.isRecursive ? FLAG_RECURSIVE : 0) |
      (request.isKeysOnly ? FLAG_KEYS_ONLY : 0) |
      (request.isCountOnly ? FLAG_COUNT_ONLY : 0),
  );
  writer.u32(request.limit);
  writeKeyField(writer, request.directory);
  writer.utf8(request.startAfter);
}

/** A validated list request. */
export interface ListFields {
  readonly directory: ByteKey;
  readonly startAfter: ByteKey | null;
  readonly limit: number;
  readonly isRecursive: boolean;
  readonly isKeysOnly: boolean;
  readonly isCountOnly: boolean;
  /** The request has FLAG_LEASES. */
  readonly hasLeases: boolean;
}

export function readList(buf: Buffer, start: number, end: number): ListFields | Rejection {
  const keyEnd = end - start < HEADER_BYTES ? -1 : keyFieldEnd(buf, start + HEADER_BYTES, end);
  if (keyEnd < 0) {
    return Rejection.requestMalformed;
  }
  const flags = buf[start] as number;
  const directoryStart = keyStart(buf, start + HEADER_BYTES + KEY_LENGTH_BYTES, keyEnd);
  const afterStart = keyStart(buf, keyEnd, end);
  const rejection = checkKey(buf, directoryStart, keyEnd) || checkKey(buf, afterStart, end);
  if (rejection !== 0) {
    return rejection;
  }
  const directory = readKey(buf, directoryStart, keyEnd);
  const startAfter = afterStart === end ? null : readKey(buf, afterStart, end);
  if (startAfter !== null && !isBelow(startAfter, directory)) {
    return Rejection.requestMalformed;
  }
  return {
    directory,
    startAfter,
    limit: buf.readUInt32BE(start + 1),
    isRecursive: (flags & FLAG_RECURSIVE) !== 0,
    isKeysOnly: (flags & FLAG_KEYS_ONLY) !== 0,
    isCountOnly: (flags & FLAG_COUNT_ONLY) !== 0,
    hasLeases: (flags & FLAG_LEASES) !== 0,
  };
}

/** The response to a list request. */
export interface ListResponseFields {
  /** Revision of the tree that was read. */
  readonly revision: number;
  readonly page: Page;
  readonly isKeysOnly: boolean;
  readonly hasLeases: boolean;
}

/**
 * `u64 revision · u8 flags (1 more) · u32 count`, then per node `u8 kind · u16 keyLength · key` and, unless keys
 * only, `u32 length · record`. With FLAG_LEASES, 16 may be added to the kind, and `u64 lease` follows.
 */
export function encodeListReply(writer: ByteWriter, response: ListResponseFields): void {
  const { page, isKeysOnly, hasLeases } = response;
  writer.u64(response.revision);
  writer.u8(page.hasMore ? FLAG_MORE : 0);
  writer.u32(page.nodes.length);
  for (const node of page.nodes) {
    const { length } = node.key;
    writer.u8(hasLeases && !isKeysOnly ? leasedKind(node) : nodeKind(node));
    writer.u16(length);
    writer.ensure(length);
    writer.buf.write(node.key, writer.pos, "latin1");
    writer.pos += length;
    if (!isKeysOnly) {
      writeRecordField(writer, node);
      if (hasLeases) {
        writeLeaseField(writer, node);
      }
    }
  }
}

/** The result of `KvClient.count`, with the revision that was read. */
export interface CountResponse {
  readonly revision: number;
  readonly count: number;
}

/** `u64 revision · u64 count` */
export function encodeCountReply(writer: ByteWriter, response: CountResponse): void {
  writer.u64(response.revision);
  writer.u64(response.count);
}

export function decodeCountReply(body: Buffer, start: number, end: number): CountResponse {
  return decodeReply(body, start, end, readCount);
}

function readCount(reader: ByteReader): CountResponse {
  const revision = reader.u64();
  return { revision, count: reader.u64() };
}

/** One page of a listing. */
export interface KvPage<T> {
  /** Revision of the tree that was read. */
  readonly revision: number;
  /** By default in tree order: siblings are sorted by key bytes, and a directory's contents directly follow it. */
  readonly entries: readonly T[];
  /** Whether more entries follow. Pass the last entry's key as `startAfter` to read the next page. */
  readonly hasMore: boolean;
}

/** A key and its kind, as returned by `KvClient.listKeys`. */
export interface KvKey {
  readonly key: string;
  readonly kind: KvNode["kind"];
}

/** A key and its node. */
export interface KvEntry {
  readonly key: string;
  readonly node: KvNode;
}

export function decodeKeysReply(body: Buffer, start: number, end: number): KvPage<KvKey> {
  return decodeReply(body, start, end, readKeyPage);
}

export function decodeListReply(body: Buffer, start: number, end: number): KvPage<KvEntry> {
  return decodeReply(body, start, end, readEntryPage);
}

function readKeyPage(reader: ByteReader): KvPage<KvKey> {
  return readPage(reader, readListedKey);
}

function readEntryPage(reader: ByteReader): KvPage<KvEntry> {
  return readPage(reader, readListedEntry);
}

function readPage<T>(reader: ByteReader, readEntry: (reader: ByteReader) => T): KvPage<T> {
  const revision = reader.u64();
  const hasMore = (reader.u8() & FLAG_MORE) !== 0;
  const count = reader.u32();
  const entries: T[] = [];
  for (let i = 0; i < count; i++) {
    entries.push(readEntry(reader));
  }
  return { revision, entries, hasMore };
}

function readListedKey(reader: ByteReader): KvKey {
  const kind = reader.u8() === NodeKind.value ? "value" : "directory";
  return { kind, key: reader.utf8(reader.u16()) };
}

function readListedEntry(reader: ByteReader): KvEntry {
  const kind = reader.u8();
  const key = reader.utf8(reader.u16());
  return { key, node: readRecordField(reader, kind) };
}
