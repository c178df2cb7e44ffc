// Hot path: per string. Bench: bench/utf8.bench.ts.
import { isUtf8 } from "node:buffer";
import { CodecError } from "../errors.ts";

/** An ASCII loop is faster than a native call up to this many characters. */
const LOOP_MAX_CHARS = 16;
/** The threshold for writing. Most keys are concatenated strings, for which native code takes twice as long. */
const WRITE_LOOP_MAX_CHARS = 32;
/** The threshold for reading, in bytes. */
const READ_LOOP_MAX_BYTES = 12;

/** Returns the UTF-8 length of `text` in bytes. A lone surrogate counts as 3, like the replacement character. */
export function utf8Length(text: string): number {
  const length = text.length;
  if (length <= LOOP_MAX_CHARS) {
    let at = 0;
    while (at < length && text.charCodeAt(at) < 128) {
      at++;
    }
    if (at === length) {
      return length;
    }
  }
  return Buffer.byteLength(text);
}

/**
 * Writes `text` as UTF-8 and returns the position after it. The caller must ensure enough room; three bytes per
 * character always suffice. Throws DT_CODEC_UTF8 for a lone surrogate, leaving `buf` unspecified from `pos` on.
 */
export function writeUtf8(buf: Buffer, pos: number, text: string): number {
  const length = text.length;
  if (length <= WRITE_LOOP_MAX_CHARS) {
    let at = 0;
    for (; at < length; at++) {
      const char = text.charCodeAt(at);
      if (char > 127) {
        break;
      }
      buf[pos + at] = char;
    }
    if (at === length) {
      return pos + length;
    }
  }
  const written = buf.write(text, pos);
  // One byte per character means ASCII, which is always well-formed.
  if (written !== length && !text.isWellFormed()) {
    throw new CodecError({ code: "DT_CODEC_UTF8", offset: pos });
  }
  return pos + written;
}

/**
 * Decodes buf[start, end). Throws DT_CODEC_UTF8 for an ill-formed sequence; nothing is replaced.
 */
export function readUtf8(buf: Buffer, start: number, end: number): string {
  if (end - start <= READ_LOOP_MAX_BYTES) {
    const ascii = readShortAscii(buf, start, end);
    if (ascii.length === end - start) {
      return ascii;
    }
  }
  const text = buf.toString(undefined, start, end);
  // The native decoder replaces ill-formed input with U+FFFD, but valid input can contain that character too.
  if (text.includes("\ufffd") && !isUtf8(buf.subarray(start, end))) {
    throw new CodecError({ code: "DT_CODEC_UTF8", offset: start });
  }
  return text;
}

/** Stops before the first group of characters that is not ASCII. */
function readShortAscii(buf: Buffer, start: number, end: number): string {
  let text = "";
  let at = start;
  for (; at <= end - 4; at += 4) {
    const a = buf[at]!;
    const b = buf[at + 1]!;
    const c = buf[at + 2]!;
    const d = buf[at + 3]!;
    if ((a | b | c | d) > 127) {
      return text;
    }
    text += String.fromCharCode(a, b, c, d);
  }
  for (; at < end && buf[at]! < 128; at++) {
    text += String.fromCharCode(buf[at]!);
  }
  return text;
}
