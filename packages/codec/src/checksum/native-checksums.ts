import { createRequire } from "node:module";
import { crc32 } from "node:zlib";

type Checksum = (bytes: Uint8Array, seed?: number) => number;

interface NativeChecksums {
  readonly crc32: Checksum;
  /** Null where there is no build of it for this machine. */
  readonly crc32c: Checksum | null;
}

/** @node-rs/crc32 takes half of zlib's time, and has CRC-32C; zlib is there on every machine. */
export const nativeChecksums: NativeChecksums = load();

function load(): NativeChecksums {
  try {
    return createRequire(import.meta.url)("@node-rs/crc32") as NativeChecksums;
  } catch {
    return { crc32, crc32c: null };
  }
}
