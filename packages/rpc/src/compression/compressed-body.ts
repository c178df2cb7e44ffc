import { FLAGS_AT, FLAG_COMPRESSED, writeUint32 } from "../wire/frame.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import { Status } from "../wire/status.ts";
import { Algorithm, compress, decompress } from "./algorithm.ts";

/**
 * The largest uncompressed size of a compressed body. Compression is synchronous, and this size
 * takes less than a millisecond with zstd and a few with gzip.
 */
const MAX_COMPRESSED_BODY_BYTES: number = 256 * 1024;

/** u8 algorithm and u32 uncompressed size. The compressed bytes follow. */
export const COMPRESSED_HEADER_BYTES = 5;

/** Why a compressed body cannot be read. */
export interface BadBody {
  readonly status: Status;
  readonly code: RequestRejectionCode;
  readonly message: string;
  readonly cause: unknown;
}

/** Compresses outgoing bodies. */
export class Compressor {
  readonly algorithm: Algorithm;
  /** Larger bodies are compressed. */
  readonly thresholdBytes: number;

  constructor(algorithm: Algorithm, thresholdBytes: number) {
    this.algorithm = algorithm;
    this.thresholdBytes = thresholdBytes;
  }

  /**
   * Compresses buf[start, end) in place and returns the new end. Returns the old end if the body is
   * too small, too large or incompressible.
   */
  shrink(buf: Buffer, start: number, end: number): number {
    const byteCount = end - start;
    if (byteCount <= this.thresholdBytes || byteCount > MAX_COMPRESSED_BODY_BYTES) {
      return end;
    }
    const compressed = compress(this.algorithm, buf.subarray(start, end));
    if (compressed.length + COMPRESSED_HEADER_BYTES >= byteCount) {
      return end;
    }
    buf[start] = this.algorithm;
    writeUint32(buf, start + 1, byteCount);
    buf.set(compressed, start + COMPRESSED_HEADER_BYTES);
    return start + COMPRESSED_HEADER_BYTES + compressed.length;
  }
}

/** Decompresses the frame in buf[start, end). The result has no length field and no compression flag. */
export function expandFrame(
  buf: Buffer,
  start: number,
  bodyStart: number,
  end: number,
  maxBytes: number,
): Buffer | BadBody {
  const body = expand(buf, bodyStart, end, maxBytes);
  if (!Buffer.isBuffer(body)) {
    return body;
  }
  const frame = Buffer.concat([buf.subarray(start, bodyStart), body]);
  frame[FLAGS_AT] = (frame[FLAGS_AT] as number) & ~FLAG_COMPRESSED;
  return frame;
}

/**
 * Decompresses the body in buf[start, end), or returns the error. The output never exceeds the
 * declared size, which is limited by `maxBytes` and MAX_COMPRESSED_BODY_BYTES.
 */
export function expand(
  buf: Buffer,
  start: number,
  end: number,
  maxBytes: number,
): Buffer | BadBody {
  if (end - start < COMPRESSED_HEADER_BYTES) {
    return bad("the compressed body is too short", null);
  }
  const algorithm = buf[start];
  if (algorithm !== Algorithm.gzip && algorithm !== Algorithm.zstd) {
    return bad(`compression algorithm ${String(algorithm)} was not negotiated`, null);
  }
  const byteCount = buf.readUInt32BE(start + 1);
  const limit = Math.min(maxBytes, MAX_COMPRESSED_BODY_BYTES);
  if (byteCount === 0 || byteCount > limit) {
    const message = `the compressed body declares ${byteCount} bytes, but the limit is ${limit}`;
    const code = "DT_RPC_DECOMPRESSED_TOO_LARGE";
    return { status: Status.tooLarge, code, message, cause: null };
  }
  try {
    const body = decompress(
      algorithm,
      buf.subarray(start + COMPRESSED_HEADER_BYTES, end),
      byteCount,
    );
    return body.length === byteCount
      ? body
      : bad("the body is shorter than its declared size", null);
  } catch (cause) {
    return bad("the compressed body is corrupt, or longer than its declared size", cause);
  }
}

function bad(message: string, cause: unknown): BadBody {
  return { status: Status.invalid, code: "DT_RPC_BAD_COMPRESSION", message, cause };
}
