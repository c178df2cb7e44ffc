import type { ByteReader, ByteWriter } from "@dt/codec";
import { writeBigUint64 } from "@dt/codec/internal";
import { Rejection } from "../rejection.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { maxTtlMsOf, MIN_TTL_MS, NO_LEASE, type Lease } from "../store/leases.ts";
import type { Node } from "../store/node.ts";
import { keyWork, type Job, type Meter } from "../store/work.ts";
import { decodeReply } from "./reply.ts";
import { readRequest, type RequestReader } from "./request-reader.ts";

/**
 * The first byte of a lease request or entry. Only the first four actions appear in the log. Of
 * those, clients may request only grant and revoke.
 */
export const LeaseAction = { grant: 1, revoke: 2, expire: 3, note: 4, renew: 5, list: 6 } as const;

/** Maximum leases per request or entry. */
export const MAX_LEASES = 10_000;

export interface LeaseGrant {
  readonly id: bigint;
  readonly ttlMs: number;
}

/** The state of a lease when the leader decided to expire or checkpoint it. */
export interface LeaseNote {
  readonly id: bigint;
  readonly generation: number;
  readonly remainingMs: number;
}

/** `u8 1 · u64 id · u64 time to live in ms` */
export function encodeGrant(writer: ByteWriter, { id, ttlMs }: LeaseGrant): void {
  writer.u8(LeaseAction.grant);
  writeBigUint64(writer, id);
  writer.u64(ttlMs);
}

/** `u8 2 · u64 id` */
export function encodeRevoke(writer: ByteWriter, { id }: Pick<LeaseGrant, "id">): void {
  writer.u8(LeaseAction.revoke);
  writeBigUint64(writer, id);
}

/** `u8 3 or 4 · u64 term of the leader · u16 count`, then per lease `u64 id · u64 generation · u64 remaining ms` */
export function encodeNotes(
  writer: ByteWriter,
  action: typeof LeaseAction.expire | typeof LeaseAction.note,
  term: number,
  notes: readonly LeaseNote[],
): void {
  writer.u8(action);
  writer.u64(term);
  writer.u16(notes.length);
  for (const { id, generation, remainingMs } of notes) {
    writeBigUint64(writer, id);
    writer.u64(generation);
    writer.u64(remainingMs);
  }
}

/** Returns how many notes `encodeNotes` can fit into an entry of `maxEntryBytes`. */
export function maxNotes(maxEntryBytes: number): number {
  return Math.min(MAX_LEASES, Math.max(1, Math.floor((maxEntryBytes - 11) / 24)));
}

/** Encodes `u8 action (5 renew, 6 list) · u16 count · u64 ids`. */
export function encodeLeaseIds(
  writer: ByteWriter,
  { action, ids }: { readonly action: number; readonly ids: readonly bigint[] },
): void {
  writer.u8(action);
  writer.u16(ids.length);
  for (const id of ids) {
    writeBigUint64(writer, id);
  }
}

export type LeaseFields =
  | ({ readonly action: typeof LeaseAction.grant } & LeaseGrant)
  | { readonly action: typeof LeaseAction.revoke; readonly id: bigint }
  | {
      readonly action: typeof LeaseAction.expire | typeof LeaseAction.note;
      readonly term: number;
      readonly notes: readonly LeaseNote[];
    }
  | {
      readonly action: typeof LeaseAction.renew | typeof LeaseAction.list;
      readonly ids: readonly bigint[];
    };

export function readLease(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): LeaseFields | Rejection {
  return readRequest(buf, start, end, rules, readFields);
}

function readFields(reader: RequestReader): LeaseFields {
  const { bytes } = reader;
  const action = bytes.u8();
  switch (action) {
    case LeaseAction.grant: {
      const id = reader.id();
      const ttlMs = bytes.u64();
      if (id === NO_LEASE) {
        reader.rejectRequest(Rejection.requestMalformed);
      }
      return ttlMs < MIN_TTL_MS || ttlMs > maxTtlMsOf(reader.rules)
        ? reader.rejectRequest(Rejection.leaseTtl)
        : { action, id, ttlMs };
    }
    case LeaseAction.revoke:
      return { action, id: reader.id() };
    case LeaseAction.expire:
    case LeaseAction.note: {
      const term = bytes.u64();
      const notes = Array.from({ length: bytes.u16() }, () => ({
        id: reader.id(),
        generation: bytes.u64(),
        remainingMs: bytes.u64(),
      }));
      return { action, term, notes };
    }
    case LeaseAction.renew:
    case LeaseAction.list: {
      const count = bytes.u16();
      if (count > MAX_LEASES) {
        reader.rejectRequest(Rejection.batchTooLarge);
      }
      return { action, ids: Array.from({ length: count }, () => reader.id()) };
    }
    default:
      return reader.rejectRequest(Rejection.requestMalformed);
  }
}

/** `u16 count`, then per lease `u64 remaining ms`, which is 0 for an unknown lease. */
export function encodeRemaining(writer: ByteWriter, remaining: readonly number[]): void {
  writer.u16(remaining.length);
  for (const each of remaining) {
    writer.u64(each);
  }
}

export function decodeRemaining(body: Buffer, start: number, end: number): readonly number[] {
  return decodeReply(body, start, end, (reader) =>
    Array.from({ length: reader.u16() }, () => reader.u64()),
  );
}

/** The state of a lease. */
export interface LeaseInfo {
  readonly id: bigint;
  /** The minimum lifetime after a renewal, in milliseconds. */
  readonly ttlMs: number;
  /** The time until the lease expires, in milliseconds. */
  readonly remainingMs: number;
  /** The attached keys. Empty when all leases are listed. */
  readonly keys: readonly string[];
}

/** `u32 count`, then per lease `u64 id · u64 ttl · u64 remaining · u32 keys`, each `u16 length · key`. */
export function* writeLeaseInfos(
  writer: ByteWriter,
  infos: readonly LocalLease[],
  meter: Meter,
): Job<void> {
  writer.u32(infos.length);
  for (const { lease, remainingMs, nodes } of infos) {
    writeBigUint64(writer, lease.id);
    writer.u64(lease.ttlMs);
    writer.u64(remainingMs);
    writer.u32(nodes.length);
    for (const { key } of nodes) {
      writer.u16(key.length);
      writer.ensure(key.length);
      writer.pos += writer.buf.write(key, writer.pos, "latin1");
      if (meter.spend(keyWork(key))) {
        yield;
      }
    }
    if (meter.spend(1)) {
      yield;
    }
  }
}

/** A lease as the leader tracks it. */
export interface LocalLease {
  readonly lease: Lease;
  readonly remainingMs: number;
  /** The nodes whose keys the response includes. */
  readonly nodes: readonly Node[];
}

export function decodeLeaseInfos(body: Buffer, start: number, end: number): readonly LeaseInfo[] {
  return decodeReply(body, start, end, (reader) =>
    Array.from({ length: reader.u32() }, () => readLeaseInfo(reader)),
  );
}

function readLeaseInfo(reader: ByteReader): LeaseInfo {
  const at = reader.pos;
  reader.skip(8);
  return {
    id: reader.buf.readBigUInt64BE(at),
    ttlMs: reader.u64(),
    remainingMs: reader.u64(),
    keys: Array.from({ length: reader.u32() }, () => reader.utf8(reader.u16())),
  };
}
