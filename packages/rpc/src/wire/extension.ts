import type { ByteWriter } from "@dt/codec";
import { readUtf8, utf8Length } from "@dt/codec/internal";
import { TRACEPARENT_BYTES, readTraceparent } from "./traceparent.ts";
import type { Encode } from "../outgoing/call-completion.ts";

/**
 * The fields of an extension block. Unknown tags are skipped.
 *
 *   1 code          error response: UTF-8
 *   2 detail        error response: any bytes
 *   3 traceparent   request: 55 ASCII bytes, W3C Trace Context
 *   4 stream        request: opens a stream; u32 messages and u32 bytes of the opener's window
 *   5 note          request: empty, asks for a note; ok response: bytes defined by the command
 *   6 metadata      request: a JSON object of strings
 *   7 method        request: u32 id of the called method
 */
const Tag = {
  code: 1,
  detail: 2,
  traceparent: 3,
  stream: 4,
  note: 5,
  metadata: 6,
  method: 7,
} as const;

const BLOCK_HEADER_BYTES = 2;
const FIELD_HEADER_BYTES = 3;
const MAX_BLOCK_BYTES = 0xffff;

/** The extension fields of an error response. */
export interface ErrorExtension {
  readonly code: string | null;
  /** A view into the receive buffer. */
  readonly detail: Buffer | null;
}

const NO_EXTENSION: ErrorExtension = { code: null, detail: null };

/**
 * Writes the block of an error response: u16 length, then fields of u8 tag, u16 length and value.
 * Throws a RangeError if the code and detail exceed 64 KiB together.
 */
export function writeErrorExtension<A>(
  writer: ByteWriter,
  code: string,
  encodeDetail: Encode<A> | null,
  argument: A,
): unknown {
  let result: unknown = undefined;
  const blockStart = writer.pos;
  writer.ensure(BLOCK_HEADER_BYTES + FIELD_HEADER_BYTES);
  writer.pos += BLOCK_HEADER_BYTES;
  writer.u8(Tag.code);
  writer.u16(utf8Length(code));
  writer.utf8(code);
  if (encodeDetail !== null) {
    writer.u8(Tag.detail);
    writer.u16(0);
    const detailStart = writer.pos;
    result = encodeDetail(writer, argument);
    patchUint16(writer, detailStart - 2, writer.pos - detailStart);
  }
  patchUint16(writer, blockStart, writer.pos - blockStart - BLOCK_HEADER_BYTES);
  return result;
}

function patchUint16(writer: ByteWriter, at: number, value: number): void {
  if (value > MAX_BLOCK_BYTES) {
    throw new RangeError(`an extension of ${value} bytes is too large`);
  }
  writer.buf[at] = value >>> 8;
  writer.buf[at + 1] = value;
}

/** The extension fields of a request. */
export class RequestExtension {
  /** A valid W3C traceparent of version 00. */
  readonly traceparent: string | null;
  /** The opener's initial receive window. Null if the request does not open a stream. */
  readonly stream: StreamOpening | null;
  /** Asks for the note of the command table, if it has one. */
  readonly asksNote: boolean;
  /** 0 for none. */
  readonly methodId: number;
  /** JSON. Private, so that it is not logged with this object. */
  readonly #metadata: string | null;

  constructor(
    traceparent: string | null,
    stream: StreamOpening | null,
    asksNote: boolean = false,
    metadata: string | null = null,
    methodId: number = 0,
  ) {
    this.methodId = methodId;
    this.traceparent = traceparent;
    this.stream = stream;
    this.asksNote = asksNote;
    this.#metadata = metadata;
  }

  get metadata(): string | null {
    return this.#metadata;
  }
}

const RECENT_BITS = 0x3ff;
/** A direct-mapped cache, because most calls of typed services have no other field. */
const recentMethods = Array.from({ length: RECENT_BITS + 1 }, (): RequestExtension | null => null);

/** Returns an extension with only a method id, or null for id 0. */
export function methodExtension(methodId: number): RequestExtension | null {
  if (methodId === 0) {
    return null;
  }
  const known = recentMethods[methodId & RECENT_BITS];
  return known?.methodId === methodId
    ? known
    : (recentMethods[methodId & RECENT_BITS] = new RequestExtension(
        null,
        null,
        false,
        null,
        methodId,
      ));
}

export interface StreamOpening {
  readonly messages: number;
  readonly bytes: number;
}

const STREAM_BYTES = 8;
const METHOD_BYTES = 4;

/** Omits a traceparent that is not 55 bytes long. */
export function writeRequestExtension(writer: ByteWriter, extension: RequestExtension): void {
  const { traceparent, stream, asksNote, metadata, methodId } = extension;
  const blockStart = writer.pos;
  writer.u16(0);
  if (traceparent !== null) {
    const fieldStart = writer.pos;
    writer.u8(Tag.traceparent);
    writer.u16(TRACEPARENT_BYTES);
    writer.utf8(traceparent);
    if (writer.pos - fieldStart !== FIELD_HEADER_BYTES + TRACEPARENT_BYTES) {
      // An invalid traceparent must not fail the request.
      writer.pos = fieldStart;
    }
  }
  if (stream !== null) {
    writer.u8(Tag.stream);
    writer.u16(STREAM_BYTES);
    writer.u32(stream.messages);
    writer.u32(stream.bytes);
  }
  if (metadata) {
    writer.u8(Tag.metadata);
    writer.u16(utf8Length(metadata));
    writer.utf8(metadata);
  }
  if (methodId !== 0) {
    writer.u8(Tag.method);
    writer.u16(METHOD_BYTES);
    writer.u32(methodId);
  }
  if (asksNote) {
    writer.u8(Tag.note);
    writer.u16(0);
  }
  patchUint16(writer, blockStart, writer.pos - blockStart - BLOCK_HEADER_BYTES);
}

/**
 * Reads the block between `at` and `after`, as found by `skipExtension`. Returns null if it has no request
 * fields. Malformed fields are ignored, so that an invalid traceparent cannot fail a request.
 */
export function readRequestExtension(
  buf: Buffer,
  at: number,
  after: number,
): RequestExtension | null {
  let traceparent: string | null = null;
  let stream: StreamOpening | null = null;
  let asksNote = false;
  let metadata: string | null = null;
  let methodId = 0;
  let pos = at + BLOCK_HEADER_BYTES;
  while (pos + FIELD_HEADER_BYTES <= after) {
    const tag = buf.readUInt8(pos);
    const start = pos + FIELD_HEADER_BYTES;
    pos = start + buf.readUInt16BE(pos + 1);
    if (pos > after) {
      break;
    }
    if (tag === Tag.traceparent) {
      traceparent = readTraceparent(buf, start, pos);
    } else if (tag === Tag.stream && pos - start >= STREAM_BYTES) {
      stream = { messages: buf.readUInt32BE(start), bytes: buf.readUInt32BE(start + 4) };
    } else if (tag === Tag.note) {
      asksNote = true;
    } else if (tag === Tag.metadata) {
      metadata = buf.toString("utf8", start, pos);
    } else if (tag === Tag.method && pos - start >= METHOD_BYTES) {
      methodId = buf.readUInt32BE(start);
    }
  }
  return traceparent === null && stream === null && !asksNote && metadata === null
    ? methodExtension(methodId)
    : new RequestExtension(traceparent, stream, asksNote, metadata, methodId);
}

/** Writes the block of a successful response with a note. Throws a RangeError if the note reaches 64 KiB. */
export function writeNoteExtension<A>(
  writer: ByteWriter,
  encodeNote: Encode<A>,
  argument: A,
): void {
  const blockStart = writer.pos;
  writer.u16(0);
  writer.u8(Tag.note);
  writer.u16(0);
  const noteStart = writer.pos;
  encodeNote(writer, argument);
  patchUint16(writer, noteStart - 2, writer.pos - noteStart);
  patchUint16(writer, blockStart, writer.pos - blockStart - BLOCK_HEADER_BYTES);
}

/** Returns a view of the note in the block between `at` and `after`, or null. */
export function readNoteExtension(buf: Buffer, at: number, after: number): Buffer | null {
  let pos = at + BLOCK_HEADER_BYTES;
  while (pos + FIELD_HEADER_BYTES <= after) {
    const tag = buf.readUInt8(pos);
    const start = pos + FIELD_HEADER_BYTES;
    pos = start + buf.readUInt16BE(pos + 1);
    if (tag === Tag.note && pos <= after) {
      return buf.subarray(start, pos);
    }
  }
  return null;
}

/** Returns the offset after the extension block that starts at `at`, or -1 if the block exceeds `end`. */
export function skipExtension(buf: Buffer, at: number, end: number): number {
  if (at + BLOCK_HEADER_BYTES > end) {
    return -1;
  }
  const after = at + BLOCK_HEADER_BYTES + buf.readUInt16BE(at);
  return after > end ? -1 : after;
}

/** Reads the block between `at` and `after`, as found by `skipExtension`. Returns null if it is malformed. */
export function readErrorExtension(buf: Buffer, at: number, after: number): ErrorExtension | null {
  let code: string | null = null;
  let detail: Buffer | null = null;
  let pos = at + BLOCK_HEADER_BYTES;
  while (pos < after) {
    if (pos + FIELD_HEADER_BYTES > after) {
      return null;
    }
    const tag = buf.readUInt8(pos);
    const start = pos + FIELD_HEADER_BYTES;
    pos = start + buf.readUInt16BE(pos + 1);
    if (pos > after) {
      return null;
    }
    if (tag === Tag.code) {
      code = readUtf8(buf, start, pos);
    } else if (tag === Tag.detail) {
      detail = buf.subarray(start, pos);
    }
  }
  return code === null && detail === null ? NO_EXTENSION : { code, detail };
}
