import { usageError } from "../cli-error.ts";

/** A line of the input, without its line ending and byte order mark. */
export interface Line {
  /** Counted from 1, including empty lines. */
  readonly number: number;
  readonly bytes: Buffer;
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

const NEWLINES = {
  "utf-8": Buffer.from([0x0a]),
  "utf-16le": Buffer.from([0x0a, 0]),
  "utf-16be": Buffer.from([0, 0x0a]),
};
const CARRIAGE_RETURN = 0x0d;
const HEAD_BYTES = 4;

/**
 * Yields the lines as they arrive. UTF-16 is converted to UTF-8, and other bytes are unchanged.
 * With `isJson`, the input starts with an ASCII character, which identifies UTF-16 even without a byte order mark.
 */
export async function* readLines(
  chunks: AsyncIterable<Buffer>,
  isJson: boolean,
): AsyncGenerator<Line> {
  let encoding: Encoding | null = null;
  let number = 0;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of withEnd(chunks)) {
    // The newline of a long line is not searched for from its start again.
    let from = Math.max(0, rest.length - HEAD_BYTES);
    rest = chunk === null ? rest : Buffer.concat([rest, chunk]);
    if (encoding === null && chunk !== null && !canDetect(rest)) {
      continue;
    }
    encoding ??= encodingOf(rest, isJson);
    const newline = NEWLINES[encoding];
    while (rest.length > 0) {
      const at = indexOfUnit(rest, newline, from);
      if (at < 0 && chunk !== null) {
        break;
      }
      const end = at < 0 ? rest.length : at;
      const bytes = trim(toUtf8(rest.subarray(0, end), encoding, ++number));
      rest = rest.subarray(end + newline.length);
      from = 0;
      // A byte order mark alone is no line.
      if (at >= 0 || bytes.length > 0) {
        yield { number, bytes };
      }
    }
  }
}

/** Yields null after the last chunk. */
async function* withEnd(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer | null> {
  yield* chunks;
  yield null;
}

/** A short line that was typed must not wait for more input. */
function canDetect(head: Buffer): boolean {
  return head.length >= HEAD_BYTES || (head.length > 1 && head.at(-1) === 0x0a);
}

function encodingOf(head: Buffer, isJson: boolean): Encoding {
  const hex = head.toString("hex", 0, HEAD_BYTES);
  if (hex === "fffe0000" || hex === "0000feff") {
    throw usageError("the input is UTF-32; save it as UTF-8");
  }
  if (hex.startsWith("fffe") || (isJson && head[1] === 0)) {
    return "utf-16le";
  }
  return hex.startsWith("feff") || (isJson && head[0] === 0) ? "utf-16be" : "utf-8";
}

/** Ignores a match that spans two code units. */
function indexOfUnit(bytes: Buffer, unit: Buffer, from: number): number {
  let at = bytes.indexOf(unit, from);
  while (at > 0 && at % unit.length !== 0) {
    at = bytes.indexOf(unit, at + 1);
  }
  return at;
}

function toUtf8(line: Buffer, encoding: Encoding, number: number): Buffer {
  if (encoding === "utf-8") {
    return line;
  }
  const isWhole = line.length % 2 === 0;
  const text = (isWhole && encoding === "utf-16be" ? line.swap16() : line).toString("utf16le");
  if (!isWhole || !text.isWellFormed()) {
    throw usageError(`line ${number} of the input is not valid UTF-16`);
  }
  return Buffer.from(text);
}

/** Concatenated files have a byte order mark on later lines too. */
function trim(line: Buffer): Buffer {
  const hasMark = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf;
  return line.subarray(hasMark ? 3 : 0, line.at(-1) === CARRIAGE_RETURN ? -1 : undefined);
}
