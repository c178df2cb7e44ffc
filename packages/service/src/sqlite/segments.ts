// A large migration is logged in segments. Each is a length of four bytes, and `[texts, steps]` as JSON in Brotli.
import { closeSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import type { Segment } from "./recording.ts";

const HEAD_BYTES = 4;
const FAST = { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } };

/** Keeps the segments on the leader's disk until the migration has succeeded. The file has no name, so a crash leaves nothing. */
export class SegmentFile {
  readonly #path: string;
  readonly #partBytes: number;
  #file: number | null = null;
  #bytes = 0;

  constructor(path: string, partBytes: number) {
    this.#path = path;
    this.#partBytes = partBytes;
  }

  get partCount(): number {
    return Math.ceil(this.#bytes / this.#partBytes);
  }

  /** Adds nothing if it throws. */
  add(segment: Segment): void {
    if (this.#file === null) {
      this.#file = openSync(this.#path, "w+", 0o600);
      rmSync(this.#path);
    }
    const body = brotliCompressSync(JSON.stringify(segment), FAST);
    const bytes = Buffer.concat([Buffer.alloc(HEAD_BYTES), body]);
    bytes.writeUInt32LE(body.length);
    for (let at = 0; at < bytes.length;) {
      at += writeSync(this.#file, bytes, at, bytes.length - at, this.#bytes + at);
    }
    this.#bytes += bytes.length;
  }

  *parts(): Generator<Buffer> {
    for (let at = 0; this.#file !== null && at < this.#bytes; at += this.#partBytes) {
      const part = Buffer.allocUnsafe(Math.min(this.#partBytes, this.#bytes - at));
      if (readSync(this.#file, part, 0, part.length, at) < part.length) {
        throw new Error(`${this.#path} is truncated`);
      }
      yield part;
    }
  }

  close(): void {
    if (this.#file !== null) {
      closeSync(this.#file);
    }
  }
}

export function* readSegments(parts: Iterable<Uint8Array>): Generator<Segment> {
  let rest = Buffer.alloc(0);
  for (const part of parts) {
    rest = Buffer.concat([rest, part]);
    while (rest.length >= HEAD_BYTES && rest.length >= HEAD_BYTES + rest.readUInt32LE()) {
      const end = HEAD_BYTES + rest.readUInt32LE();
      yield JSON.parse(String(brotliDecompressSync(rest.subarray(HEAD_BYTES, end)))) as Segment;
      rest = rest.subarray(end);
    }
  }
}
