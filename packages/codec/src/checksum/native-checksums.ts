import { createRequire } from "node:module";
import { crc32 } from "node:zlib";

type Checksum = (bytes: Uint8Array, seed?: number) => number;

interface NativeChecksums {
  readonly crc32: Checksum;
  /** Null if no native build exists for this platform. */
  readonly crc32c: Checksum | null;
}

/** Uses `@node-rs/crc32`, which is twice as fast as zlib and supports CRC-32C. Falls back to zlib. */
export const nativeChecksums: NativeChecksums = load();

function load(): NativeChecksums {
  try {
    return createRequire(import.meta.url)("@node-rs/crc32") as NativeChecksums;
  } catch {
    return { crc32, crc32c: null };
  }
}
