import { ByteReader, ByteWriter, crc32 } from "@dt/codec";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import {
  type DecodedSession,
  decodeSessions,
  encodeSessions,
  type LogTime,
} from "../sessions/session-codec.ts";
import type { Session } from "../sessions/session.ts";

/**
 * The records in a `StateStore`. Each is `u8 version · body · u32 CRC-32`, big-endian:
 *
 * ```
 * position     u64 group · u64 incarnation · u64 index · u64 term · u32 chain · u64 timestamp · u32 feature level ·
 *              u64 log time · u64 latest timestamp + 1 · u32 sessions · u64 index of the configuration · its payload
 * session/ID   u64 rank by last use · a session table with this session only
 * restoring    no body; present while the state is incomplete
 * ```
 */
const VERSION = 1;
const CRC_BYTES = 4;
const NO_TIME: LogTime = { logMs: 0, stampMs: -1 };

export const POSITION_KEY = "position";
export const RESTORING_KEY = "restoring";
export const SESSION_PREFIX = "session/";

/** The last entry that a store has applied, with the members and the feature level at that entry. */
export interface StorePosition extends Omit<SnapshotMeta, "id" | "byteLength"> {
  readonly level: number;
}

export interface PositionRecord extends StorePosition, LogTime {
  readonly groupId: number;
  readonly incarnation: number;
  readonly sessionCount: number;
}

export function encodePosition(record: PositionRecord): Buffer {
  return seal(record.membership, (writer) => {
    writer.u64(record.groupId);
    writer.u64(record.incarnation);
    writer.u64(record.index);
    writer.u64(record.term);
    writer.u32(record.chain);
    writer.u64(record.timestampMs);
    writer.u32(record.level);
    writer.u64(record.logMs);
    writer.u64(record.stampMs + 1);
    writer.u32(record.sessionCount);
    writer.u64(record.membershipIndex);
  });
}

export function decodePosition(value: Uint8Array): PositionRecord {
  const reader = unseal(POSITION_KEY, value);
  return {
    groupId: reader.u64(),
    incarnation: reader.u64(),
    index: reader.u64(),
    term: reader.u64(),
    chain: reader.u32(),
    timestampMs: reader.u64(),
    level: reader.u32(),
    logMs: reader.u64(),
    stampMs: reader.u64() - 1,
    sessionCount: reader.u32(),
    membershipIndex: reader.u64(),
    membership: restOf(reader),
  };
}

export function encodeSession(session: Session, rank: number): Buffer {
  const table = encodeSessions(NO_TIME, new Map([[session.id, session]]), 0);
  return seal(table, (writer) => writer.u64(rank));
}

export function decodeSession(
  key: string,
  value: Uint8Array,
): DecodedSession & { readonly rank: number } {
  const reader = unseal(key, value);
  const rank = reader.u64();
  const [session] = decodeSessions(restOf(reader)).sessions;
  if (session === undefined || key !== `${SESSION_PREFIX}${session.id}`) {
    throw new Error(`record "${key}" has the value of another key`);
  }
  return { ...session, rank };
}

export function encodeRestoring(): Buffer {
  return seal(Buffer.alloc(0), () => {});
}

function seal(rest: Buffer, writeFields: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter(96 + rest.length);
  writer.u8(VERSION);
  writeFields(writer);
  writer.range(rest, 0, rest.length);
  writer.u32(crc32(writer.buf, 0, writer.pos));
  return writer.buf.subarray(0, writer.pos);
}

function unseal(key: string, value: Uint8Array): ByteReader {
  const bytes = Buffer.from(value);
  const end = bytes.length - CRC_BYTES;
  if (end < 1 || bytes.readUInt32BE(end) !== crc32(bytes, 0, end)) {
    throw new Error(`record "${key}" is corrupt, or was not stored as binary data`);
  }
  if (bytes[0] !== VERSION) {
    throw new Error(`record "${key}" has the unsupported version ${bytes[0]}`);
  }
  return new ByteReader().attach(bytes, 1, end);
}

function restOf({ buf, pos }: ByteReader): Buffer {
  return buf.subarray(pos, -CRC_BYTES);
}
