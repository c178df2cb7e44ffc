import { ByteReader, CodecError } from "@dt/codec";
import { Rejection } from "../rejection.ts";
import { readKey, type ByteKey } from "../store/byte-key.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { MAX_VALUE_BYTES } from "../store/record.ts";

/** The position of a value in the request. */
export interface ValueRange {
  readonly start: number;
  readonly end: number;
}

/** Thrown to abort the parsing of a request. */
class RequestRejected extends Error {
  readonly rejection: Rejection;

  constructor(rejection: Rejection) {
    super("the request was rejected");
    this.rejection = rejection;
  }
}

/** Parses a request with any number of keys and values, and stops at the first invalid one. */
export class RequestReader {
  readonly bytes: ByteReader;
  readonly rules: KeyRules;

  constructor(buf: Buffer, start: number, end: number, rules: KeyRules) {
    this.bytes = new ByteReader().attach(buf, start, end);
    this.rules = rules;
  }

  rejectRequest(rejection: Rejection): never {
    throw new RequestRejected(rejection);
  }

  /** `u16 length · key` */
  key(): ByteKey {
    const { key, rejection } = this.#key();
    return rejection === 0 ? key : this.rejectRequest(rejection);
  }

  /** Reads a key prefix, which may end with a slash. */
  keyPrefix(): ByteKey {
    const { key, rejection } = this.#key();
    const isOpen = rejection === Rejection.keyEmptySegment && !key.includes("//");
    return rejection === 0 || isOpen ? key : this.rejectRequest(rejection);
  }

  /** `u32 length · value` */
  value(): ValueRange {
    const length = this.bytes.u32();
    const start = this.bytes.pos;
    this.bytes.skip(length);
    if (length > MAX_VALUE_BYTES) {
      this.rejectRequest(Rejection.valueTooLarge);
    }
    return { start, end: this.bytes.pos };
  }

  /** Reads an opaque 64-bit ID. */
  id(): bigint {
    const at = this.bytes.pos;
    this.bytes.skip(8);
    return this.bytes.buf.readBigUInt64BE(at);
  }

  #key(): { readonly key: ByteKey; readonly rejection: Rejection | 0 } {
    const { bytes } = this;
    const length = bytes.u16();
    const from = bytes.pos;
    bytes.skip(length);
    const { buf, pos } = bytes;
    const start = this.rules.start(buf, from, pos);
    return { key: readKey(buf, start, pos), rejection: this.rules.check(buf, start, pos) };
  }
}

/** Parses all of buf[start, end) with `read`. Returns the result or a rejection. */
export function readRequest<T>(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
  read: (reader: RequestReader) => T,
): T | Rejection {
  const reader = new RequestReader(buf, start, end, rules);
  try {
    const fields = read(reader);
    reader.bytes.expectEnd();
    return fields;
  } catch (error) {
    if (error instanceof RequestRejected) {
      return error.rejection;
    }
    if (error instanceof CodecError) {
      return Rejection.requestMalformed;
    }
    throw error;
  }
}
