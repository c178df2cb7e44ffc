// Hot path: per operation. Bench: bench/store.bench.ts. No closures, no views.
import { isUtf8 } from "node:buffer";
import { Rejection } from "../rejection.ts";

/** The method behind `toString("latin1")`. Calling it directly takes a quarter less time. */
interface Latin1Source {
  latin1Slice(start: number, end: number): string;
}

/** buf[start, end) as a string of one character per byte. */
function readLatin1(buf: Buffer, start: number, end: number): string {
  return (buf as Buffer & Latin1Source).latin1Slice(start, end);
}

/** Maximum key length in UTF-8 bytes, excluding a leading slash. */
export const MAX_KEY_BYTES = 8192;

export const SLASH = 0x2f;
const SEPARATOR = "/";

declare const isByteKey: unique symbol;

/**
 * The internal form of a key: one character per UTF-8 byte, without a leading slash. Such strings need no
 * decoding, use one byte per character and compare in byte order with `<`. The root is "".
 */
export type ByteKey = string & { readonly [isByteKey]: true };

export const ROOT_KEY: ByteKey = "" as ByteKey;

/** Returns the start of the key in buf[start, end), skipping one leading slash. */
export function keyStart(buf: Buffer, start: number, end: number): number {
  return start < end && buf[start] === SLASH ? start + 1 : start;
}

/**
 * Validates the key in buf[start, end), where `start` comes from `keyStart`. Returns 0 if it is well-formed. The empty
 * key is the root. Empty segments are rejected, which includes a second leading slash and a trailing slash.
 */
export function checkKey(buf: Buffer, start: number, end: number): Rejection | 0 {
  if (end - start > MAX_KEY_BYTES) {
    return Rejection.keyTooLong;
  }
  let previous = SLASH;
  let seen = 0;
  for (let at = start; at < end; at++) {
    const byte = buf[at] as number;
    if (byte === SLASH && previous === SLASH) {
      return Rejection.keyEmptySegment;
    }
    seen |= byte;
    previous = byte;
  }
  if (previous === SLASH && end > start) {
    return Rejection.keyEmptySegment;
  }
  return seen < 0x80 || isUtf8(buf.subarray(start, end)) ? 0 : Rejection.keyNotUtf8;
}

/** Reads the key in buf[start, end), where `start` comes from `keyStart`. Does not validate it; see `checkKey`. */
export function readKey(buf: Buffer, start: number, end: number): ByteKey {
  return readLatin1(buf, start, end) as ByteKey;
}

/** Whether `key` equals buf[start, end). */
export function isKeyAt(key: ByteKey, buf: Buffer, start: number, end: number): boolean {
  const { length } = key;
  if (length !== end - start) {
    return false;
  }
  for (let at = 0; at < length; at++) {
    if (key.charCodeAt(at) !== buf[start + at]) {
      return false;
    }
  }
  return true;
}

/** Converts a string to the internal form. */
export function toByteKey(text: string): ByteKey {
  const bytes = Buffer.from(text, "utf8");
  return readKey(bytes, keyStart(bytes, 0, bytes.length), bytes.length);
}

export function keyText(key: ByteKey): string {
  return Buffer.from(key, "latin1").toString("utf8");
}

/** Returns the parent directory of `key`. The parent of the root is the root. */
export function parentKey(key: ByteKey): ByteKey {
  return key.slice(0, Math.max(0, key.lastIndexOf(SEPARATOR))) as ByteKey;
}

/** Whether `key` is a descendant of `directory`. */
export function isBelow(key: ByteKey, directory: ByteKey): boolean {
  return directory === ROOT_KEY
    ? key !== ROOT_KEY
    : key.length > directory.length + 1 &&
        key.charCodeAt(directory.length) === SLASH &&
        key.startsWith(directory);
}

/** Returns the child of `directory` on the path to its descendant `key`, which may be `key` itself. */
export function childOnPath(directory: ByteKey, key: ByteKey): ByteKey {
  const slash = key.indexOf(SEPARATOR, directory === ROOT_KEY ? 0 : directory.length + 1);
  return slash < 0 ? key : (key.slice(0, slash) as ByteKey);
}
