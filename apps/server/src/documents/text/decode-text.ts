import { isAscii, isUtf8 } from "node:buffer";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import type { Reading } from "../reading.ts";

/** Decodes a file by its byte order mark, or else by `reading.encoding`. Reports a problem and returns null if it is not such text. */
export function decodeText(bytes: Uint8Array, { encoding, problems }: Reading): string | null {
  const decoder = new TextDecoder(getBOMEncoding(bytes) ?? encoding ?? "utf-8", { fatal: true });
  const reject = (what: string, example: string): null => {
    const flag = encoding === null ? "" : `, or pass --encoding, such as --encoding ${example}`;
    problems.push({ path: "", message: `${what}: save the file as UTF-8${flag}` });
    return null;
  };
  // Text in a legacy encoding is almost never valid UTF-8.
  if (!decoder.encoding.startsWith("utf-") && !isAscii(bytes) && isUtf8(bytes)) {
    const message = `the file is UTF-8, not ${decoder.encoding}: omit --encoding, and save all files as UTF-8`;
    problems.push({ path: "", message });
    return null;
  }
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    // The decoder's error has no position. Without `fatal`, it marks the bytes with U+FFFD.
    const lossy = new TextDecoder(decoder.encoding).decode(bytes);
    const line = lineAt(lossy, lossy.indexOf("\uFFFD"));
    return reject(`line ${line}: not ${decoder.encoding.toUpperCase()}`, "windows-1252");
  }
  return text.includes("\0")
    ? reject(
        `line ${lineAt(text, text.indexOf("\0"))}: a NUL character, as in UTF-16 without a byte order mark or in UTF-32`,
        "utf-16le",
      )
    : text;
}

/** Returns the number of the line that has this offset, counted from 1. */
export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/u).length;
}
