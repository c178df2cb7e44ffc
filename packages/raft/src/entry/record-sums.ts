// Hot path: per record of a long run. Bench: dt bench kv --nodes 3, dt bench restart. No closures, no views.
import { crc32 } from "@dt/codec";
import { RECORD_HEADER_BYTES, storedBytes } from "./record.ts";

// Hot path: per record of a long run. Bench: dt bench kv --nodes 3. No closures, no views.

const POWER_COUNT = 25;
/** Most bytes that a crc can be shifted by. */
const MAX_SHIFT_BYTES: number = 2 ** POWER_COUNT - 1;

/** Four tables of 256 for each power of two: what this many zero bytes make of each byte of a sum. */
const POWERS: readonly Int32Array[] = makePowers(POWER_COUNT);

/**
 * What `bytes` more bytes make of a crc, apart from what is in them: for all A and B,
 * `crc(A B) = shiftCrc(crc(A), length of B) ^ crc(B)`. A crc is linear in its seed; zlib's `crc32_combine`
 * rests on the same. At most `MAX_SHIFT_BYTES`. A signed number.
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

/** For `shiftBy`, where it is the same number of bytes again and again. */
function shiftTable(bytes: number): Int32Array {
  return tableOf((sum) => shiftCrc(sum, bytes));
}

/** As `shiftCrc`, as a signed number. */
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
/** The crc of four bytes with a seed is this, and both of them shifted by four bytes. */
const OF_ZERO_WORD = crc32(Buffer.alloc(4), 0, 4) | 0;

/**
 * Whether `[start, end)` is whole records, and every checksum in them is right. From the checksums that stand in the records it
 * works out the one that all their bytes together must have, and computes that in one piece, which native code does ten times as
 * fast. It is right when every one of them is; one that is wrong always changes it, and several cancel each other with the odds of
 * any crc. False also where a record is too large for that.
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
    const length = wordAt(buf, at);
    const payloadBytes = length - RECORD_HEADER_BYTES;
    const next = at + storedBytes(length);
    if (payloadBytes < 0 || payloadBytes > MAX_SHIFT_BYTES || next > end) {
      return false;
    }
    // The header's crc is one of the length and of what stands behind the crc, seeded with the chain before. The sum has to
    // differ from it by what its own seed, and the crc in between, make of these bytes.
    const headerCrc = wordAt(buf, at + HEADER_CRC_AT);
    const afterLength = shiftBy(BY_WORD, sum ^ reversed(length)) ^ OF_ZERO_WORD;
    const apart = afterLength ^ reversed(headerCrc) ^ chain ^ reversed(length);
    sum = headerCrc ^ shiftBy(BY_REST_OF_HEADER, apart);
    sum = wordAt(buf, at + PAYLOAD_CRC_AT) ^ shiftCrc(sum, payloadBytes);
    if (at + length < next) {
      sum = crc32(buf, at + length, next, sum) | 0;
    }
    chain = headerCrc;
    at = next;
  }
  return at === end && (crc32(buf, start, end) | 0) === sum;
}

/** Big-endian and signed. */
function wordAt(buf: Buffer, at: number): number {
  return (
    ((buf[at] as number) << 24) |
    ((buf[at + 1] as number) << 16) |
    ((buf[at + 2] as number) << 8) |
    (buf[at + 3] as number)
  );
}

/** A crc takes the first byte as the lowest. */
function reversed(word: number): number {
  return (word << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24);
}
