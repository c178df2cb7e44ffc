import { readUint64, writeUint64 } from "@dt/codec/internal";

/**
 * The payload of a SESSION entry, big-endian. An entry that opens a session (left) ends with
 * `owner`. In a call (right), the call's own payload follows `answered`.
 *
 * ```
 *  0  1  version      2; version 1 started with 0 and had no secrets
 *  1  1  kind         1 = opens a session, 2 = call, 3 = mark, 4 = call that replaces its mark
 *
 *  2  8  secret       of the new session          2  8  session    index of the entry that opened it
 * 10  8  owner        identifies the opener      10  8  secret     of the session
 *                                                18  8  sequence   call number, starting at 1
 *                                                26  8  answered   the client has the results of all calls
 *                                                                  below this number and will not retry them
 * ```
 *
 * A mark has the fields of a call, and no payload. It records that a later entry may contain the call's write.
 */
const VERSION = 2;
/** The feature level from which the log has marks, and sessions keep the checksum of each call's entry. */
export const CHECKED_RETRIES_LEVEL = 7;
export const SESSION_OPENING_BYTES = 18;
export const SESSION_PREFIX_BYTES = 34;

/** `unknown`: a payload of another version, or a malformed one. */
export const SessionEntryKind = {
  unknown: 0,
  opening: 1,
  call: 2,
  mark: 3,
  markedCall: 4,
} as const;
export type SessionEntryKind = (typeof SessionEntryKind)[keyof typeof SessionEntryKind];

/** Identifies a client session. The secret proves ownership, because session ids are easy to guess. */
export interface SessionKey {
  readonly session: number;
  /** 64 bits. */
  readonly secret: bigint;
}

/**
 * Identifies a call in a session. `sequence` starts at 1, and the client has the results of all calls below `answered`.
 */
export interface SessionCallId extends SessionKey {
  readonly sequence: number;
  readonly answered: number;
}

/** The payload of an entry that opens a session. */
export interface SessionOpening {
  /** 64 random bits, chosen by the leader that proposes the entry. */
  readonly secret: bigint;
  /** 64 bits that identify the opener. An owner that exceeds its share loses only its own sessions. */
  readonly owner: bigint;
}

export function sessionEntryKind(buf: Buffer, start: number, end: number): SessionEntryKind {
  const length = end - start;
  if (length < SESSION_OPENING_BYTES || buf[start] !== VERSION) {
    return SessionEntryKind.unknown;
  }
  switch (buf[start + 1]) {
    case SessionEntryKind.opening:
      return length === SESSION_OPENING_BYTES ? SessionEntryKind.opening : SessionEntryKind.unknown;
    case SessionEntryKind.mark:
      return length === SESSION_PREFIX_BYTES ? SessionEntryKind.mark : SessionEntryKind.unknown;
    case SessionEntryKind.call:
      return length < SESSION_PREFIX_BYTES ? SessionEntryKind.unknown : SessionEntryKind.call;
    case SessionEntryKind.markedCall:
      return length < SESSION_PREFIX_BYTES ? SessionEntryKind.unknown : SessionEntryKind.markedCall;
    default:
      return SessionEntryKind.unknown;
  }
}

export function encodeSessionOpening({ secret, owner }: SessionOpening): Buffer {
  const buf = Buffer.allocUnsafe(SESSION_OPENING_BYTES);
  buf[0] = VERSION;
  buf[1] = SessionEntryKind.opening;
  buf.writeBigUInt64BE(secret, 2);
  buf.writeBigUInt64BE(owner, 10);
  return buf;
}

export function readSessionOpening(buf: Buffer, start: number): SessionOpening {
  return { secret: buf.readBigUInt64BE(start + 2), owner: buf.readBigUInt64BE(start + 10) };
}

export function writeSessionPrefix(
  buf: Buffer,
  at: number,
  id: SessionCallId,
  kind: SessionEntryKind = SessionEntryKind.call,
): void {
  buf[at] = VERSION;
  buf[at + 1] = kind;
  writeUint64(buf, at + 2, id.session);
  buf.writeBigUInt64BE(id.secret, at + 10);
  writeUint64(buf, at + 18, id.sequence);
  writeUint64(buf, at + 26, id.answered);
}

/** Returns null if the bytes are not a call or a number is out of range. */
export function readSessionPrefix(buf: Buffer, start: number, end: number): SessionCallId | null {
  const kind = sessionEntryKind(buf, start, end);
  const isCall = kind === SessionEntryKind.call || kind === SessionEntryKind.markedCall;
  return isCall ? readCallId(buf, start) : null;
}

/** Reads the fields of a call or a mark. Returns null if a number is out of range. */
export function readCallId(buf: Buffer, start: number): SessionCallId | null {
  const session = readUint64(buf, start + 2);
  const secret = buf.readBigUInt64BE(start + 10);
  const sequence = readUint64(buf, start + 18);
  const answered = readUint64(buf, start + 26);
  return [session, sequence, answered].every(Number.isSafeInteger)
    ? { session, secret, sequence, answered }
    : null;
}
