import { getBOMEncoding, MAX_INPUT_BYTES, TOO_LARGE } from "@dt/server/internal";
import { usageError } from "../cli-error.ts";

/** A line of the input, without its line ending and byte order mark. */
export interface Line {
  /** Counted from 1, including empty lines. */
  readonly number: number;
  readonly bytes: Buffer;
}

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** Yields the lines that each chunk completes. Input with a UTF-16 byte order mark is converted to UTF-8, and other bytes are unchanged. */
export async function* readLines(chunks: AsyncIterable<Buffer>): AsyncGenerator<Line[]> {
  let number = 1;
  /** The parts of the unfinished line. */
  let parts: Buffer[] = [];
  let size = 0;
  for await (const chunk of toUtf8(chunks)) {
    const lines: Line[] = [];
    for (let start = 0; start < chunk.length;) {
      const at = chunk.indexOf(NEWLINE, start);
      const part = chunk.subarray(start, at < 0 ? chunk.length : at);
      size += part.length;
      if (size > MAX_INPUT_BYTES) {
        throw usageError(`line ${number} of the input is ${TOO_LARGE}`);
      }
      if (at < 0) {
        parts.push(part);
        break;
      }
      let line = part;
      if (parts.length > 0) {
        line = Buffer.concat([...parts, part]);
        parts = [];
      }
      size = 0;
      start = at + 1;
      lines.push({ number: number++, bytes: trim(line) });
    }
    yield lines;
  }
  // A byte order mark alone is no line.
  const bytes = trim(Buffer.concat(parts));
  if (bytes.length > 0) {
    yield [{ number, bytes }];
  }
}

async function* toUtf8(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  /** Null after the start of the input. */
  let head: Buffer | null = Buffer.alloc(0);
  let decoder: TextDecoder | null = null;
  for await (let chunk of chunks) {
    if (head !== null) {
      chunk = head = Buffer.concat([head, chunk]);
      // A UTF-16 mark has two bytes. An empty line that was typed must not wait for more input.
      if (head.length < 2 && head[0] !== NEWLINE) {
        continue;
      }
      const encoding = getBOMEncoding(head);
      decoder = encoding?.startsWith("utf-16") ? new TextDecoder(encoding, { fatal: true }) : null;
      head = null;
    }
    yield decoder === null ? chunk : decode(decoder, chunk);
  }
  yield decoder === null ? (head ?? Buffer.alloc(0)) : decode(decoder);
}

/** Without `chunk`, the input has ended. */
function decode(decoder: TextDecoder, chunk?: Buffer): Buffer {
  let text: string;
  try {
    text = decoder.decode(chunk, { stream: chunk !== undefined });
  } catch {
    throw usageError("the input has a UTF-16 byte order mark, but is not valid UTF-16");
  }
  if (text.includes("\0")) {
    throw usageError("the input has NUL characters, as UTF-32 does; save it as UTF-8");
  }
  return Buffer.from(text);
}

/** Concatenated files have a byte order mark on later lines too. */
function trim(line: Buffer): Buffer {
  const hasMark = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf;
  const hasReturn = line[line.length - 1] === CARRIAGE_RETURN;
  return hasMark || hasReturn ? line.subarray(hasMark ? 3 : 0, hasReturn ? -1 : undefined) : line;
}
