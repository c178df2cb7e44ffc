import { SLICE_BYTES, type Slices } from "./slices.ts";

const PRIME_1 = 0x9e37_79b1;
const PRIME_2 = 0x85eb_ca77;
const PRIME_3 = 0xc2b2_ae3d;
const PRIME_4 = 0x27d4_eb2f;
const PRIME_5 = 0x1656_67b1;
const STRIPE_BYTES = 16;

/** Computes xxHash32 with seed 0, the checksum of LZ4 frames. */
export function* xxhash32(bytes: Buffer): Slices<number> {
  const { length } = bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  const stripesEnd = length - (length % STRIPE_BYTES);
  let hash = PRIME_5;
  if (stripesEnd > 0) {
    const lanes = Int32Array.of(PRIME_1 + PRIME_2, PRIME_2, 0, -PRIME_1);
    for (let start = 0; start < stripesEnd; start += SLICE_BYTES) {
      if (start > 0) {
        yield;
      }
      addStripes(lanes, view, start, Math.min(stripesEnd, start + SLICE_BYTES));
    }
    hash = [1, 7, 12, 18].reduce((sum, bits, at) => sum + rotate(lanes[at] as number, bits), 0);
  }
  hash += length;
  let at = stripesEnd;
  for (; at + 4 <= length; at += 4) {
    hash = Math.imul(rotate(hash + Math.imul(view.getInt32(at, true), PRIME_3), 17), PRIME_4);
  }
  for (; at < length; at++) {
    hash = Math.imul(rotate(hash + Math.imul(view.getUint8(at), PRIME_5), 11), PRIME_1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function addStripes(lanes: Int32Array, view: DataView, start: number, end: number): void {
  for (let at = start; at < end; at += 4) {
    const lane = (at >> 2) & 3;
    const sum = ((lanes[lane] as number) + Math.imul(view.getInt32(at, true), PRIME_2)) | 0;
    lanes[lane] = Math.imul(rotate(sum, 13), PRIME_1);
  }
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}
