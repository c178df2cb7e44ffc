// Hot path: per frame. Bench: bench/echo.bench.ts. No closures, no allocation.
import { readInt32, writeInt32 as writeUint32 } from "@dt/codec/internal";

export { readInt32, writeUint32 };

/** The kind of a frame, stored in the low four bits of the byte after the length field. */
export const Kind = { request: 1, response: 2, oneWay: 3 } as const;

/** One of the values of `Kind`. */
export type Kind = (typeof Kind)[keyof typeof Kind];

export const HEADER_VERSION = 1;

/** The kind bytes on the wire, which include the header version. */
export const REQUEST_BYTE = (HEADER_VERSION << 4) | Kind.request;
export const RESPONSE_BYTE = (HEADER_VERSION << 4) | Kind.response;
export const ONE_WAY_BYTE = (HEADER_VERSION << 4) | Kind.oneWay;

export const FLAG_GROUP = 1;
export const FLAG_EXTENSION = 2;
export const FLAG_COMPRESSED = 4;

/** The size of the length field. */
export const LENGTH_BYTES = 4;
/** The size of the fixed frame header, including the length field. */
export const HEADER_BYTES = 16;
export const GROUP_BYTES = 4;
export const MAX_GROUP_ID = 0xffff_ffff;
/** The smallest valid value of the length field: the fixed header without that field. */
export const MIN_FRAME_BYTES: number = HEADER_BYTES - LENGTH_BYTES;

/** Offsets in a frame without its length field, as the decoder delivers it. */
export const FLAGS_AT = 1;
export const COMMAND_AT = 2;
export const SEQ_AT = 4;
export const WORD_AT = 8;

/** Commands 0 to 15 are reserved for the protocol. */
export const Command = {
  handshake: 1,
  ping: 2,
  nack: 3,
  goaway: 4,
  authenticate: 5,
  streamData: 8,
  streamCredit: 9,
  streamEnd: 10,
  streamCancel: 11,
} as const;

/** A request that every peer responds to immediately, without a handler. */
export const PING_COMMAND: number = Command.ping;

/** The lowest command that an application may use. */
export const FIRST_USER_COMMAND = 16;
export const MAX_COMMAND = 0xffff;

/** Whether both numbers fit in a header. Otherwise they would be truncated to another command or group. */
export function isRoute(command: number, groupId: number): boolean {
  return groupId >>> 0 === groupId && (command & MAX_COMMAND) === command;
}

/** The error for numbers that fail `isRoute`. */
export function noRoute(command: number, groupId: number): RangeError {
  return new RangeError(
    `command ${command} of group ${groupId} is not within 0..${MAX_COMMAND} and 0..2^32-1`,
  );
}

const MAX_REMAINING_MICROS = 0xffff_ffff;

/**
 * Writes the header of the frame in buf[frameStart, frameEnd): length, kind, flags, command, seq, word, and the group
 * id if its flag is set. The word is the remaining microseconds of a request, or the status of a response.
 */
export function writeHeader(
  buf: Uint8Array,
  frameStart: number,
  frameEnd: number,
  kindByte: number,
  flags: number,
  command: number,
  seq: number,
  word: number,
  groupId: number,
): void {
  writeUint32(buf, frameStart, frameEnd - frameStart - LENGTH_BYTES);
  buf[frameStart + 4] = kindByte;
  buf[frameStart + 5] = flags;
  buf[frameStart + 6] = command >>> 8;
  buf[frameStart + 7] = command;
  writeUint32(buf, frameStart + 8, seq);
  writeUint32(buf, frameStart + 12, word);
  if ((flags & FLAG_GROUP) !== 0) {
    writeUint32(buf, frameStart + HEADER_BYTES, groupId);
  }
}

/** Reads two bytes. The caller must check the bounds. */
export function readUint16(buf: Uint8Array, at: number): number {
  return ((buf[at] as number) << 8) | (buf[at + 1] as number);
}

/** Reads four bytes. The caller must check the bounds. */
export function readUint32(buf: Uint8Array, at: number): number {
  return readInt32(buf, at) >>> 0;
}

/** The remaining time as sent on the wire: microseconds, 0 for no deadline, and at most 71 minutes. */
export function remainingMicros(remainingMs: number): number {
  if (remainingMs === 0) {
    return 0;
  }
  const micros = Math.ceil(remainingMs * 1000);
  return micros < MAX_REMAINING_MICROS ? micros : MAX_REMAINING_MICROS;
}
