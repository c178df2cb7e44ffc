// Hot path: per batch of messages. Bench: bench/crc32.bench.ts.

import { nativeChecksums } from "./native-checksums.ts";
import { slicingTables } from "./slicing-tables.ts";

const POLYNOMIAL = 0x82f6_3b78;
const T = slicingTables(POLYNOMIAL);
/** From this length on, native code is faster despite the cost of the call and the view. */
const NATIVE_MIN_BYTES = 512;
const native = nativeChecksums.crc32c;

/** Returns the unsigned CRC-32C (as in iSCSI, SCTP and ext4) of buf[start, end). */
export function crc32c(buf: Buffer, start: number, end: number): number {
  return native !== null && end - start >= NATIVE_MIN_BYTES
    ? native(buf.subarray(start, end))
    : crc32cByTables(buf, start, end);
}

export function crc32cByTables(buf: Buffer, start: number, end: number): number {
  let crc = -1;
  let pos = start;
  for (; pos <= end - 16; pos += 16) {
    crc ^= buf.readInt32LE(pos);
    crc =
      (T[3840 | (crc & 255)] as number) ^
      (T[3584 | ((crc >>> 8) & 255)] as number) ^
      (T[3328 | ((crc >>> 16) & 255)] as number) ^
      (T[3072 | (crc >>> 24)] as number) ^
      (T[2816 | (buf[pos + 4] as number)] as number) ^
      (T[2560 | (buf[pos + 5] as number)] as number) ^
      (T[2304 | (buf[pos + 6] as number)] as number) ^
      (T[2048 | (buf[pos + 7] as number)] as number) ^
      (T[1792 | (buf[pos + 8] as number)] as number) ^
      (T[1536 | (buf[pos + 9] as number)] as number) ^
      (T[1280 | (buf[pos + 10] as number)] as number) ^
      (T[1024 | (buf[pos + 11] as number)] as number) ^
      (T[768 | (buf[pos + 12] as number)] as number) ^
      (T[512 | (buf[pos + 13] as number)] as number) ^
      (T[256 | (buf[pos + 14] as number)] as number) ^
      (T[buf[pos + 15] as number] as number);
  }
  for (; pos < end; pos++) {
    crc = (T[(crc ^ (buf[pos] as number)) & 255] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}
