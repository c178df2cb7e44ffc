import { ByteReader, ByteWriter } from "@dt/codec";
import { writeBigUint64 } from "@dt/codec/internal";
import { MARK, type Session } from "./session.ts";

/**
 * The snapshot format of sessions. Big-endian, least recently used session first:
 *
 * ```
 * u8 version · u64 log time · u32 sessions, each:
 *   u64 id · u64 secret · u64 owner · u64 last used · u64 answered · u32 results, each: u64
 *   sequence · u32 length · bytes
 * ```
 *
 * Version 3 is used from feature level 1 on and adds the latest timestamp (u64) after the log time.
 * Version 4 is used if a session has a mark or a checksum, which needs feature level 7. It has the latest timestamp + 1, and after each
 * sequence a u8 kind: 0 = a result, 1 = a result preceded by the u32 checksum of its entry, 2 = a mark, whose length is 0.
 * Version 1 had no secrets or owners.
 */
const VERSION_WITH_KINDS = 4;
const VERSION_WITH_TIMESTAMP = 3;
const VERSION = 2;
const VERSION_WITHOUT_SECRETS = 1;
const SESSION_BYTES = 44;
const Kind = { result: 0, checked: 1, mark: 2 } as const;

export interface LogTime {
  readonly logMs: number;
  /** -1 at feature level 0. */
  readonly stampMs: number;
}

export function encodeSessions(
  { logMs, stampMs }: LogTime,
  sessions: ReadonlyMap<number, Session>,
  resultBytes: number,
): Buffer {
  const writer = new ByteWriter(64 + sessions.size * SESSION_BYTES + resultBytes);
  const hasKinds = [...sessions.values()].some(needsKinds);
  const oldVersion = stampMs < 0 ? VERSION : VERSION_WITH_TIMESTAMP;
  writer.u8(hasKinds ? VERSION_WITH_KINDS : oldVersion);
  writer.u64(logMs);
  if (hasKinds) {
    writer.u64(stampMs + 1);
  } else if (stampMs >= 0) {
    writer.u64(stampMs);
  }
  writer.u32(sessions.size);
  for (const { id, secret, share, usedMs, answered, results, checksums } of sessions.values()) {
    writer.u64(id);
    writeBigUint64(writer, secret);
    writeBigUint64(writer, share.owner);
    writer.u64(usedMs);
    writer.u64(answered);
    writer.u32(results.size);
    for (const [sequence, result] of results) {
      writer.u64(sequence);
      const checksum = checksums.get(sequence);
      if (checksum !== undefined) {
        writer.u8(Kind.checked);
        writer.u32(checksum);
      } else if (hasKinds) {
        writer.u8(result === MARK ? Kind.mark : Kind.result);
      }
      writer.u32(result.length);
      writer.range(result, 0, result.length);
    }
  }
  return writer.buf.subarray(0, writer.pos);
}

function needsKinds({ results, checksums }: Session): boolean {
  return checksums.size > 0 || [...results.values()].includes(MARK);
}

export type DecodedSession = Omit<Session, "share"> & { readonly owner: bigint };

/**
 * Drops version 1 sessions, which cannot be authenticated; their clients see them as expired.
 * Throws for malformed input.
 */
export function decodeSessions(
  bytes: Buffer,
): LogTime & { readonly sessions: readonly DecodedSession[] } {
  const reader = new ByteReader().attach(bytes, 0, bytes.length);
  const version = reader.u8();
  const logMs = reader.u64();
  if (version === VERSION_WITHOUT_SECRETS) {
    return { logMs, stampMs: -1, sessions: [] };
  }
  const hasKinds = version === VERSION_WITH_KINDS;
  if (version !== VERSION && version !== VERSION_WITH_TIMESTAMP && !hasKinds) {
    throw new RangeError(`unsupported session table version ${version}`);
  }
  const stampMs = version === VERSION ? -1 : reader.u64() - (hasKinds ? 1 : 0);
  const sessions: DecodedSession[] = [];
  for (let left = reader.u32(); left > 0; left--) {
    sessions.push(readSession(reader, hasKinds));
  }
  reader.expectEnd();
  return { logMs, stampMs, sessions };
}

function readSession(reader: ByteReader, hasKinds: boolean): DecodedSession {
  const session: DecodedSession = {
    id: reader.u64(),
    secret: readWord(reader),
    owner: readWord(reader),
    usedMs: reader.u64(),
    answered: reader.u64(),
    results: new Map(),
    checksums: new Map(),
  };
  for (let left = reader.u32(); left > 0; left--) {
    const sequence = reader.u64();
    const kind = hasKinds ? reader.u8() : Kind.result;
    if (kind === Kind.checked) {
      session.checksums.set(sequence, reader.u32());
    } else if (kind !== Kind.result && kind !== Kind.mark) {
      throw new RangeError(`unsupported kind of result ${kind}`);
    }
    const length = reader.u32();
    const start = reader.pos;
    reader.skip(length);
    session.results.set(
      sequence,
      kind === Kind.mark ? MARK : Buffer.from(reader.buf.subarray(start, reader.pos)),
    );
  }
  return session;
}

function readWord(reader: ByteReader): bigint {
  const at = reader.pos;
  reader.skip(8);
  return reader.buf.readBigUInt64BE(at);
}
