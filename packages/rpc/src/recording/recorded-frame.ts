import { crc32, type ByteWriter } from "@dt/codec";
import { readUint64, readUtf8, utf8Length } from "@dt/codec/internal";
import { Kind } from "../wire/frame.ts";
import { decodeMetadata, type Metadata } from "../wire/metadata.ts";

/*
 * The recording format. All integers are big-endian. See also docs/internals/rpc-protocol.md.
 *
 *   header   8  "DTRECORD"
 *            2  version: 1, or 2 if requests may have metadata
 *            2  0
 *            8  start time, Unix milliseconds
 *            4  crc32 of the preceding 20 bytes
 *   record   4  length of the payload
 *            4  crc32 of the payload
 *            n  payload:
 *                 1  kind: 1 request, 2 response, 3 one-way, as in a frame
 *                 1  1 for a request with metadata, otherwise 0
 *                 2  command
 *                 4  group id, 0 for none
 *                 4  connection number within the recording, from 1
 *                 4  seq, 0 for a one-way message
 *                 4  request: remaining microseconds, 0 for no deadline; response: status
 *                 8  microseconds since the start
 *                 2  response or request with metadata: length of the next field
 *                 n  error code, or metadata as JSON
 *                 n  body, empty for an error response
 */

const MAGIC = "DTRECORD";
const VERSION = 1;
const METADATA_VERSION = 2;
export const RECORDING_HEADER_BYTES = 24;
export const RECORD_PREFIX_BYTES = 8;
const FIXED_BYTES = 28;

/** One request, response or one-way message of a recording. */
export interface RecordedFrame {
  readonly kind: Kind;
  readonly command: number;
  readonly groupId: number;
  readonly connection: number;
  readonly seq: number;
  /** The remaining microseconds of a request, or the status of a response. */
  readonly word: number;
  /** Microseconds since the start of the recording. */
  readonly atMicros: number;
  /** The error code of a response, or empty. */
  readonly code: string;
  /** The metadata of a request, if it was recorded. */
  readonly metadata?: Metadata;
  readonly body: Buffer;
}

export function writeRecordingHeader(
  writer: ByteWriter,
  startedUnixMs: number,
  hasMetadata: boolean = false,
): void {
  const start = writer.pos;
  writer.utf8(MAGIC);
  writer.u16(hasMetadata ? METADATA_VERSION : VERSION);
  writer.u16(0);
  writer.u64(startedUnixMs);
  writer.u32(crc32(writer.buf, start, writer.pos));
}

/** Returns the start time. Returns null for an invalid header or an unsupported version. */
export function readRecordingHeader(bytes: Buffer): number | null {
  const end = RECORDING_HEADER_BYTES - 4;
  return bytes.length < RECORDING_HEADER_BYTES ||
    bytes.readUInt32BE(end) !== crc32(bytes, 0, end) ||
    bytes.toString("latin1", 0, MAGIC.length) !== MAGIC ||
    ![VERSION, METADATA_VERSION].includes(bytes.readUInt16BE(MAGIC.length))
    ? null
    : readUint64(bytes, MAGIC.length + 4);
}

/** The number of bytes that `writeRecord` will write. */
export function recordBytes(kind: Kind, code: string, bodyBytes: number): number {
  const codeBytes = kind === Kind.response || code !== "" ? 2 + utf8Length(code) : 0;
  return RECORD_PREFIX_BYTES + FIXED_BYTES + codeBytes + bodyBytes;
}

/** Writes a record whose body is body[start, end). For a request, `code` is the metadata or empty. */
export function writeRecord(
  writer: ByteWriter,
  kind: Kind,
  command: number,
  groupId: number,
  connection: number,
  seq: number,
  word: number,
  atMicros: number,
  code: string,
  body: Buffer,
  start: number,
  end: number,
): void {
  const recordStart = writer.pos;
  writer.u64(0);
  const payloadStart = writer.pos;
  writer.u8(kind);
  writer.u8(kind !== Kind.response && code !== "" ? 1 : 0);
  writer.u16(command);
  writer.u32(groupId);
  writer.u32(connection);
  writer.u32(seq);
  writer.u32(word);
  writer.u64(atMicros);
  if (kind === Kind.response || code !== "") {
    writer.u16(utf8Length(code));
    writer.utf8(code);
  }
  writer.range(body, start, end);
  const { buf, pos } = writer;
  buf.writeUInt32BE(pos - payloadStart, recordStart);
  buf.writeUInt32BE(crc32(buf, payloadStart, pos), recordStart + 4);
}

/** Parses the payload of a record. Returns null if it is malformed. The body is a view of `payload`. */
export function readRecordPayload(payload: Buffer): RecordedFrame | null {
  const kind = payload[0];
  if (
    payload.length < FIXED_BYTES ||
    (kind !== Kind.request && kind !== Kind.response && kind !== Kind.oneWay)
  ) {
    return null;
  }
  let code = "";
  let bodyStart = FIXED_BYTES;
  const hasMetadata = kind === Kind.request && payload[1] === 1;
  if (kind === Kind.response || hasMetadata) {
    const codeStart = bodyStart + 2;
    bodyStart = payload.length < codeStart ? -1 : codeStart + payload.readUInt16BE(bodyStart);
    if (bodyStart < 0 || bodyStart > payload.length) {
      return null;
    }
    code = readUtf8(payload, codeStart, bodyStart);
  }
  const metadata = hasMetadata ? decodeMetadata(code) : undefined;
  if (metadata === null) {
    return null;
  }
  return {
    kind,
    command: payload.readUInt16BE(2),
    groupId: payload.readUInt32BE(4),
    connection: payload.readUInt32BE(8),
    seq: payload.readUInt32BE(12),
    word: payload.readUInt32BE(16),
    atMicros: readUint64(payload, 20),
    code: hasMetadata ? "" : code,
    ...(metadata && { metadata }),
    body: payload.subarray(bodyStart),
  };
}
