import * as zlib from "node:zlib";
import { Capability } from "../wire/capabilities.ts";

/** The compression algorithm, stored in the first byte of a compressed body. */
export const Algorithm = { gzip: 1, zstd: 2 } as const;
export type Algorithm = (typeof Algorithm)[keyof typeof Algorithm];

/** The algorithms that this process can decompress, best first. */
export const COMPRESSION_CAPABILITIES: readonly string[] = [Capability.zstd, Capability.gzip];

/** The best algorithm that both sides support, or null. */
export function agreedAlgorithm(peerCapabilities: readonly string[]): Algorithm | null {
  if (peerCapabilities.includes(Capability.zstd)) {
    return Algorithm.zstd;
  }
  return peerCapabilities.includes(Capability.gzip) ? Algorithm.gzip : null;
}

const LEVEL = 1;
/**
 * Limits the decoder's memory for one body to 2^23 bytes, which every decoder should allow (RFC 8878,
 * 3.1.1.1.2). At higher levels, encoders choose windows of that size even for short bodies.
 */
const MAX_WINDOW_LOG = 23;

/** Uses the fastest level. */
export function compress(algorithm: Algorithm, body: Buffer): Buffer {
  if (algorithm === Algorithm.gzip) {
    return zlib.gzipSync(body, { level: LEVEL });
  }
  const params = { [zlib.constants.ZSTD_c_compressionLevel]: LEVEL };
  return zlib.zstdCompressSync(body, { params, pledgedSrcSize: body.length });
}

/** Throws for invalid input, or if the output exceeds `maxBytes`. */
export function decompress(algorithm: Algorithm, bytes: Buffer, maxBytes: number): Buffer {
  if (algorithm === Algorithm.gzip) {
    return zlib.gunzipSync(bytes, { maxOutputLength: maxBytes });
  }
  const params = { [zlib.constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG };
  return zlib.zstdDecompressSync(bytes, { params, maxOutputLength: maxBytes });
}
