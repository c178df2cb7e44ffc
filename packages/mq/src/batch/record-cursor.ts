// Hot path: per record. Bench: bench/batch.bench.ts. No closures, no promises, no views.

/** Maximum length of a 64-bit varint. */
const MAX_VARINT_BYTES = 10;

/** The most headers that a broker reads in one record. */
export const MAX_HEADERS = 100_000;

/** The end of the last field read, or `TORN` if the field was invalid. */
let position = 0;
const TORN = Infinity;

/**
 * Iterates over uncompressed records. The fields describe the current record. Ranges refer to
 * `buf`, and a start of -1 means null.
 *
 * Record layout, in zigzag varints: length, i8 attributes, timestamp delta, offset delta, key length and key,
 * value length and value, header count, and a length-prefixed key and value for each header.
 */
export class RecordCursor {
  buf: Buffer = Buffer.alloc(0);
  /** The position of the record in the batch. */
  offsetDelta = -1;
  timestampDelta = 0;
  keyStart = -1;
  keyEnd = -1;
  valueStart = -1;
  valueEnd = -1;
  headerCount = 0;
  headersStart = 0;
  /** True after a malformed record was found. `next` then returns false. */
  isTorn = false;
  #at = 0;
  #end = 0;
  readonly #maxHeaders: number;

  /** A record with more than `maxHeaders` headers counts as malformed. */
  constructor(maxHeaders: number = Infinity) {
    this.#maxHeaders = maxHeaders;
  }

  /** The start of the next record. */
  get nextAt(): number {
    return this.#at;
  }

  /** Starts iterating over the records in buf[start, end). */
  reset(buf: Buffer, start: number, end: number): void {
    this.buf = buf;
    this.offsetDelta = -1;
    this.isTorn = false;
    this.#at = start;
    this.#end = end;
  }

  /**
   * Advances to the next record and validates it. Returns false at the end or if the record is malformed (`isTorn`).
   */
  next(): boolean {
    const { buf } = this;
    const start = this.#at;
    if (start >= this.#end) {
      return false;
    }
    const length = readZigzag(buf, start);
    const end = position + length;
    if (length < 1 || !(end <= this.#end)) {
      return this.#tear();
    }
    this.timestampDelta = readZigzag(buf, position + 1);
    this.offsetDelta = readZigzag(buf, position);
    const keyLength = readZigzag(buf, position);
    this.keyStart = keyLength < 0 ? -1 : position;
    position += keyLength < 0 ? 0 : keyLength;
    this.keyEnd = keyLength < 0 ? -1 : position;
    const valueLength = readZigzag(buf, position);
    this.valueStart = valueLength < 0 ? -1 : position;
    position += valueLength < 0 ? 0 : valueLength;
    this.valueEnd = valueLength < 0 ? -1 : position;
    const headerCount = readZigzag(buf, position);
    this.headerCount = headerCount;
    this.headersStart = position;
    if (headerCount !== 0) {
      if (headerCount > this.#maxHeaders) {
        return this.#tear();
      }
      skipHeaders(buf, headerCount, end);
    }
    this.#at = end;
    // Any malformed field leaves `position` different from the end of the record.
    return position === end && keyLength >= -1 && valueLength >= -1 ? true : this.#tear();
  }

  #tear(): false {
    this.isTorn = true;
    this.#at = this.#end;
    return false;
  }
}

/** Calls `take` with the ranges of `count` headers from `start`. A cursor must have validated them. */
export function readHeaders(
  buf: Buffer,
  start: number,
  count: number,
  take: (keyStart: number, keyEnd: number, valueStart: number, valueEnd: number) => void,
): void {
  let at = start;
  for (let left = count; left > 0; left--) {
    const keyLength = readZigzag(buf, at);
    const keyStart = position;
    const valueLength = readZigzag(buf, keyStart + keyLength);
    const valueStart = valueLength < 0 ? -1 : position;
    const valueEnd = valueLength < 0 ? -1 : position + valueLength;
    at = valueLength < 0 ? position : valueEnd;
    take(keyStart, keyStart + keyLength, valueStart, valueEnd);
  }
}

/** Stops if a header extends past `end`. */
function skipHeaders(buf: Buffer, count: number, end: number): void {
  if (count < 0) {
    position = TORN;
  }
  for (let left = count; left > 0 && position < end; left--) {
    const keyLength = readZigzag(buf, position);
    // Only a value may be null.
    position += keyLength < 0 ? TORN : keyLength;
    const valueLength = readZigzag(buf, position);
    const valueBytes = valueLength < 0 ? 0 : valueLength;
    position += valueLength < -1 ? TORN : valueBytes;
    if (left > 1 && position >= end) {
      position = TORN;
    }
  }
}

/** Reads the varint at `at` and moves `position` past it. */
function readZigzag(buf: Buffer, at: number): number {
  const first = buf[at] as number;
  if (first < 128) {
    position = at + 1;
    return (first >>> 1) ^ -(first & 1);
  }
  const second = buf[at + 1] as number;
  if (second < 128) {
    position = at + 2;
    const value = (first & 127) | (second << 7);
    return (value >>> 1) ^ -(value & 1);
  }
  return readLongZigzag(buf, at);
}

/** Sets `position` to `TORN` if the varint is too long, extends past the buffer or exceeds 2^53. */
function readLongZigzag(buf: Buffer, at: number): number {
  let value = 0;
  let scale = 1;
  for (let count = 0; count < MAX_VARINT_BYTES && at + count < buf.length; count++, scale *= 128) {
    const byte = buf[at + count] as number;
    value += (byte & 127) * scale;
    if (byte < 128 && value <= Number.MAX_SAFE_INTEGER) {
      position = at + count + 1;
      return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
  }
  position = TORN;
  return 0;
}
