// Hot path: per record of a long run. Bench: dt bench kv --nodes 3, dt bench restart. No closures, no views.
import { crc32 } from "@dt/codec";
import { readInt32 } from "@dt/codec/internal";
import { RECORD_HEADER_BYTES, storedBytes } from "./record.ts";

const POWER_COUNT = 25;
/** The maximum number of bytes by which a CRC can be shifted. */
const MAX_SHIFT_BYTES: number = 2 ** POWER_COUNT - 1;

/** For each power of two, four tables of 256 entries: the effect of that many zero bytes on each byte of a CRC. */
const POWERS: readonly Int32Array[] = makePowers(POWER_COUNT);

/**
 * Shifts a CRC by `bytes` bytes, at most `MAX_SHIFT_BYTES`, and returns a signed number. For all A and B,
 * `crc(A B) = shiftCrc(crc(A), length of B) ^ crc(B)`. This works because a CRC is linear in its seed, as in zlib's
 * `crc32_combine`.
 */
export function shiftCrc(crc: number, bytes: number): number {
  let sum = crc | 0;
  for (let left = bytes; left > 0;) {
    const power = 31 - Math.clz32(left);
    sum = shiftBy(POWERS[power] as Int32Array, sum);
    left ^= 1 << power;
  }
  return sum;
}

/** Precomputes a `shiftBy` table for a fixed number of bytes. */
function shiftTable(bytes: number): Int32Array {
  return tableOf((sum) => shiftCrc(sum, bytes));
}

/** Like `shiftCrc`, with a precomputed table. */
function shiftBy(table: Int32Array, sum: number): number {
  return (
    (table[sum & 255] as number) ^
    (table[256 + ((sum >>> 8) & 255)] as number) ^
    (table[512 + ((sum >>> 16) & 255)] as number) ^
    (table[768 + (sum >>> 24)] as number)
  );
}

function makePowers(count: number): Int32Array[] {
  const zero = Buffer.alloc(1);
  const ofNothing = crc32(zero, 0, 1);
  const powers = [tableOf((sum) => crc32(zero, 0, 1, sum >>> 0) ^ ofNothing)];
  while (powers.length < count) {
    const last = powers.at(-1) as Int32Array;
    powers.push(tableOf((sum) => shiftBy(last, shiftBy(last, sum))));
  }
  return powers;
}

function tableOf(apply: (sum: number) => number): Int32Array {
  return Int32Array.from({ length: 1024 }, (_, i) => apply((i & 255) << (8 * (i >> 8))));
}

const HEADER_CRC_AT = 4;
const PAYLOAD_CRC_AT = 36;

const BY_WORD = shiftTable(4);
const BY_REST_OF_HEADER = shiftTable(RECORD_HEADER_BYTES - 4);
/** The seeded CRC of four bytes is this constant XOR (seed XOR bytes) shifted by four bytes. */
const OF_ZERO_WORD = crc32(Buffer.alloc(4), 0, 4) | 0;

/**
 * Whether `[start, end)` consists of complete records with valid checksums. Derives the expected CRC of the
 * whole range from the checksums in the records, and compares it with one native CRC pass, which is ten
 * times faster. A single wrong checksum is always detected. Several cancel out only with the usual CRC
 * collision probability. Also returns false if a record is too large for this method.
 */
export function haveValidChecksums(
  buf: Buffer,
  start: number,
  end: number,
  prevChain: number,
): boolean {
  let chain = prevChain | 0;
  let sum = 0;
  let at = start;
  while (at + RECORD_HEADER_BYTES <= end) {
    const length = readInt32(buf, at);
    const payloadBytes = length - RECORD_HEADER_BYTES;
    const next = at + storedBytes(length);
    if (payloadBytes < 0 || payloadBytes > MAX_SHIFT_BYTES || next > end) {
      return false;
    }
    // The header CRC covers the length and the bytes after the CRC field, seeded with the previous chain
    // checksum. The running sum differs from it by the effect of its own seed and of the CRC field.
    const headerCrc = readInt32(buf, at + HEADER_CRC_AT);
    const afterLength = shiftBy(BY_WORD, sum ^ reversed(length)) ^ OF_ZERO_WORD;
    const apart = afterLength ^ reversed(headerCrc) ^ chain ^ reversed(length);
    sum = headerCrc ^ shiftBy(BY_REST_OF_HEADER, apart);
    sum = readInt32(buf, at + PAYLOAD_CRC_AT) ^ shiftCrc(sum, payloadBytes);
    if (at + length < next) {
      sum = crc32(buf, at + length, next, sum) | 0;
    }
    chain = headerCrc;
    at = next;
  }
  return at === end && (crc32(buf, start, end) | 0) === sum;
}

/** Swaps the byte order, because a CRC treats the first byte as the least significant. */
function reversed(word: number): number {
  return (word << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24);
}
