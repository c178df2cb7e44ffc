import { isUtf8 } from "node:buffer";
import type { Reading } from "./reading.ts";

/** Detects the encoding from the byte order mark, or from the zero bytes of a leading ASCII character. */
function encodingOf(bytes: Uint8Array): string {
  const [first, second, third, fourth] = bytes;
  if (
    (first === 0xff && second === 0xfe && third === 0 && fourth === 0) ||
    (first === 0 && second === 0 && (third === 0 || third === 0xfe))
  ) {
    return "utf-32";
  }
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== undefined)) {
    return "utf-16be";
  }
  if ((first === 0xff && second === 0xfe) || (second === 0 && first !== undefined)) {
    return "utf-16le";
  }
  return "utf-8";
}

/**
 * Decodes UTF-8 or UTF-16 and removes the byte order mark. With `isLatin1`, falls back to Latin-1
 * unless parts of the file are UTF-8. Otherwise reports a problem and returns null.
 */
export function decodeText(bytes: Uint8Array, reading: Reading, isLatin1: boolean): string | null {
  const encoding = encodingOf(bytes);
  if (encoding === "utf-8" && !isUtf8(bytes)) {
    const what = `line ${firstBadLine(bytes)}: not UTF-8`;
    if (isLatin1 && !IS_PARTLY_UTF8.test(Buffer.from(bytes).toString("utf8"))) {
      reading.notes.push(`${what}: the file is read as Latin-1`);
      return Buffer.from(bytes).toString("latin1");
    }
    reading.problems.push({ path: "", message: `${what}: save the file as UTF-8` });
    return null;
  }
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const message = `not readable as ${encoding.toUpperCase()}: save the file as UTF-8`;
    reading.problems.push({ path: "", message });
    return null;
  }
}

/** Matches a decoded character that is neither ASCII nor the replacement character. */
const IS_PARTLY_UTF8 = /[^\p{ASCII}\uFFFD]/u;

function firstBadLine(bytes: Uint8Array): number {
  // Invalid bytes decode to U+FFFD, so the first one is where the re-encoded text differs.
  const again = Buffer.from(Buffer.from(bytes).toString("utf8"));
  const at = bytes.findIndex((byte, index) => byte !== again[index]);
  return bytes.subarray(0, at).reduce((count, byte) => count + (byte === 0x0a ? 1 : 0), 1);
}
