import { ByteReader, CodecError } from "@dt/codec";
import { Refusal } from "../rejection.ts";
import { readKey } from "../store/byte-key.ts";
import type { ByteKey } from "../store/byte-key.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { MAX_VALUE_BYTES } from "../store/record.ts";

/** Where a value is in the request. */
export interface ValueRange {
  readonly start: number;
  readonly end: number;
}

/** Ends the reading of a request. */
class Refused extends Error {
  readonly refusal: Refusal;

  constructor(refusal: Refusal) {
    super("the request is refused");
    this.refusal = refusal;
  }
}

/** Reads a request with any number of keys and values, up to the first thing that is wrong with them. */
export class RequestReader {
  readonly bytes: ByteReader;
  readonly rules: KeyRules;

  constructor(buf: Buffer, start: number, end: number, rules: KeyRules) {
    this.bytes = new ByteReader().attach(buf, start, end);
    this.rules = rules;
  }

  refuse(refusal: Refusal): never {
    throw new Refused(refusal);
  }

  /** `u16 length · key` */
  key(): ByteKey {
    const { key, refusal } = this.#key();
    return refusal === 0 ? key : this.refuse(refusal);
  }

  /** The begin of a key, with a slash at the end, too. */
  keyPrefix(): ByteKey {
    const { key, refusal } = this.#key();
    const isOpen = refusal === Refusal.keyEmptySegment && !key.includes("//");
    return refusal === 0 || isOpen ? key : this.refuse(refusal);
  }

  /** `u32 length · value` */
  value(): ValueRange {
    const length = this.bytes.u32();
    const start = this.bytes.pos;
    this.bytes.skip(length);
    if (length > MAX_VALUE_BYTES) {
      this.refuse(Refusal.valueTooLarge);
    }
    return { start, end: this.bytes.pos };
  }

  /** Eight bytes that are no number. */
  id(): bigint {
    const at = this.bytes.pos;
    this.bytes.skip(8);
    return this.bytes.buf.readBigUInt64BE(at);
  }

  #key(): { readonly key: ByteKey; readonly refusal: Refusal | 0 } {
    const { bytes } = this;
    const length = bytes.u16();
    const from = bytes.pos;
    bytes.skip(length);
    const { buf, pos } = bytes;
    const start = this.rules.start(buf, from, pos);
    return { key: readKey(buf, start, pos), refusal: this.rules.check(buf, start, pos) };
  }
}

/** What `read` makes of the whole buf[start, end), or why it is refused. */
export function readRequest<T>(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
  read: (reader: RequestReader) => T,
): T | Refusal {
  const reader = new RequestReader(buf, start, end, rules);
  try {
    const fields = read(reader);
    reader.bytes.expectEnd();
    return fields;
  } catch (error) {
    if (error instanceof Refused) {
      return error.refusal;
    }
    if (error instanceof CodecError) {
      return Refusal.requestMalformed;
    }
    throw error;
  }
}
