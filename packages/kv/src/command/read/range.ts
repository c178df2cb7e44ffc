import type { ByteReader, ByteWriter } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { ROOT_KEY } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import { SortBy, type RangePage, type RangeQuery } from "../../store/query/range-page.ts";
import { readEntry, readKeyEntry, writeEntry } from "../entry.ts";
import { writeKeyField } from "../key-field.ts";
import type { KvEntry, KvKey, KvPage } from "./list.ts";
import { decodeReply } from "../reply.ts";
import { readRequest, type RequestReader } from "../request-reader.ts";
import { encodeKey, encodeKeyRange, readSelection, type KeyRange } from "../selection.ts";

const FLAG_KEYS_ONLY = 1;
const FLAG_COUNT = 2;
const FLAG_DESCENDING = 4;
const FLAG_MORE = 1;

/** The field by which entries are sorted. */
export type SortField = keyof typeof SortBy;
export const SORT_FIELDS = Object.keys(SortBy) as readonly SortField[];

/** A single key or a key range. */
export type KeyChoice = { readonly key: string } | KeyRange;

export interface RangeRequest {
  readonly range: KeyChoice;
  readonly startAfter: string;
  /** 0 means the server's page size. */
  readonly limit: number;
  readonly isKeysOnly: boolean;
  /** Also return the total number of matches, ignoring the limit. */
  readonly isCounted: boolean;
  readonly sortBy: SortField;
  readonly isDescending: boolean;
}

/**
 * `u8 flags (1 keys only, 2 count, 4 descending) · u8 sort by · selection (selection.ts) · u16 keyLength · startAfter · u32 limit`
 */
export function encodeRange(writer: ByteWriter, request: RangeRequest): void {
  writer.u8(
    (request.isKeysOnly ? FLAG_KEYS_ONLY : 0) |
      (request.isCounted ? FLAG_COUNT : 0) |
      (request.isDescending ? FLAG_DESCENDING : 0),
  );
  writer.u8(SortBy[request.sortBy]);
  if ("key" in request.range) {
    encodeKey(writer, request.range.key);
  } else {
    encodeKeyRange(writer, request.range);
  }
  writeKeyField(writer, request.startAfter);
  writer.u32(request.limit);
}

export function readRange(reader: RequestReader): RangeQuery {
  const { bytes } = reader;
  const flags = bytes.u8();
  const sortBy = bytes.u8();
  const selection = readSelection(reader);
  const startAfter = reader.key();
  const limit = bytes.u32();
  const isSorted = Object.values<number>(SortBy).includes(sortBy);
  // `startAfter` is meaningful only in key order.
  if (!isSorted || (sortBy !== SortBy.key && startAfter !== ROOT_KEY)) {
    reader.rejectRequest(Rejection.requestMalformed);
  }
  return {
    selection,
    startAfter: startAfter === ROOT_KEY ? null : startAfter,
    limit,
    sortBy: sortBy as SortBy,
    isKeysOnly: (flags & FLAG_KEYS_ONLY) !== 0,
    isCounted: (flags & FLAG_COUNT) !== 0,
    isDescending: (flags & FLAG_DESCENDING) !== 0,
  };
}

/** `u8 flags (1 more) · u64 count · u32 entries`, then the entries (see `writeEntry`). */
export function encodeRangePage(writer: ByteWriter, page: RangePage, isKeysOnly: boolean): void {
  writer.u8(page.hasMore ? FLAG_MORE : 0);
  writer.u64(page.count);
  writer.u32(page.nodes.length);
  for (const node of page.nodes) {
    writeEntry(writer, node, isKeysOnly);
  }
}

export interface ReadRequest extends RangeRequest {
  /** A combination of FLAG_STALE and FLAG_REPLICA. */
  readonly flags: number;
  /** The revision to read at, or 0 for the current state. */
  readonly revision: number;
  /** The responding replica must have applied at least this revision. */
  readonly minRevision: number;
}

/** `u8 flags (1 stale, 16 any replica) · u64 revision · u64 minimum revision`, then the range (see `encodeRange`). */
export function encodeRead(writer: ByteWriter, request: ReadRequest): void {
  writer.u8(request.flags);
  writer.u64(request.revision);
  writer.u64(request.minRevision);
  encodeRange(writer, request);
}

export interface ReadFields {
  readonly flags: number;
  readonly revision: number;
  readonly minRevision: number;
  readonly query: RangeQuery;
}

export function readReadRequest(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): ReadFields | Rejection {
  return readRequest(buf, start, end, rules, (reader) => ({
    flags: reader.bytes.u8(),
    revision: reader.bytes.u64(),
    minRevision: reader.bytes.u64(),
    query: readRange(reader),
  }));
}

export interface ReadResponseFields {
  /** The revision that was read. */
  readonly revision: number;
  readonly page: RangePage;
  readonly isKeysOnly: boolean;
}

/** `u64 revision`, then the page (see `encodeRangePage`). */
export function encodeReadReply(writer: ByteWriter, response: ReadResponseFields): void {
  writer.u64(response.revision);
  encodeRangePage(writer, response.page, response.isKeysOnly);
}

export interface ReadReply<T> extends KvPage<T> {
  /** The total number of matches, ignoring the limit. 0 unless requested. */
  readonly count: number;
}

export function decodeEntries(body: Buffer, start: number, end: number): ReadReply<KvEntry> {
  return decodeReply(body, start, end, (reader) => readReply(reader, readEntry));
}

export function decodeKeys(body: Buffer, start: number, end: number): ReadReply<KvKey> {
  return decodeReply(body, start, end, (reader) => readReply(reader, readKeyEntry));
}

function readReply<T>(reader: ByteReader, read: (reader: ByteReader) => T): ReadReply<T> {
  const revision = reader.u64();
  const hasMore = (reader.u8() & FLAG_MORE) !== 0;
  const count = reader.u64();
  const entries = Array.from({ length: reader.u32() }, () => read(reader));
  return { revision, entries, hasMore, count };
}
