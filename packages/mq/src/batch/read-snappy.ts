import { copyBack, copyPlain, OutputLimitError } from "./copy-back.ts";
import { runSlices, SLICE_BYTES, type Slices } from "./slices.ts";

/** Java clients write this header, followed by length-prefixed blocks. */
const BLOCKS_MAGIC = Buffer.from("\x82SNAPPY\0", "latin1");
const BLOCKS_HEAD_BYTES = 16;
/** From this value on, the length of a literal is stored in the bytes after its tag. */
const LONG_LITERAL = 60;
/** A copy of three bytes yields at most 64. */
const MAX_RATIO = 22;
/** The work of starting a block, in bytes of a slice. */
const BLOCK_COST = 64;

/** Decompresses Snappy data. Throws if the input is invalid or the output exceeds `maxBytes`. */
export function readSnappy(bytes: Buffer, maxBytes: number): Buffer {
  return runSlices(snappySlices(bytes, maxBytes));
}

/** `readSnappy` in slices. */
export function* snappySlices(bytes: Buffer, maxBytes: number): Slices<Buffer> {
  let total = 0;
  let work = 0;
  for (const block of blocksOf(bytes)) {
    total += lengthOf(block);
    work += BLOCK_COST;
    if (work >= SLICE_BYTES) {
      work = 0;
      yield;
    }
  }
  if (total > maxBytes) {
    throw new OutputLimitError(maxBytes);
  }
  const out = Buffer.allocUnsafe(total);
  let pos = 0;
  for (const block of blocksOf(bytes)) {
    const length = lengthOf(block);
    yield* readBlock(block, out.subarray(pos, pos + length));
    pos += length;
    work += BLOCK_COST + block.length + length;
    if (work >= SLICE_BYTES) {
      work = 0;
      yield;
    }
  }
  return out;
}

function* blocksOf(bytes: Buffer): Generator<Buffer> {
  if (!bytes.subarray(0, BLOCKS_MAGIC.length).equals(BLOCKS_MAGIC)) {
    yield bytes;
    return;
  }
  for (let at = BLOCKS_HEAD_BYTES; at < bytes.length;) {
    const start = at + 4;
    at = start + bytes.readUInt32BE(at);
    if (at > bytes.length) {
      throw new RangeError("Snappy block is truncated");
    }
    yield bytes.subarray(start, at);
  }
}

/** A block starts with its decompressed length, as a varint of up to five bytes. */
function lengthOf(block: Buffer): number {
  let length = 0;
  for (let at = 0; at < 5; at++) {
    const byte = block.readUInt8(at);
    length += (byte & 0x7f) * 128 ** at;
    if (byte < 0x80 && length <= MAX_RATIO * block.length) {
      return length;
    }
  }
  throw new RangeError("Snappy block has an invalid length");
}

function* readBlock(bytes: Buffer, out: Buffer): Slices<void> {
  let at = bytes.findIndex((byte) => byte < 0x80) + 1;
  let pos = 0;
  let pauseAt = SLICE_BYTES;
  while (at < bytes.length) {
    if (at + pos >= pauseAt) {
      pauseAt = at + pos + SLICE_BYTES;
      yield;
    }
    const tag = bytes.readUInt8(at++);
    const high = tag >> 2;
    switch (tag & 3) {
      case 0: {
        const lengthBytes = Math.max(0, high - LONG_LITERAL + 1);
        const count = 1 + (lengthBytes === 0 ? high : bytes.readUIntLE(at, lengthBytes));
        at += lengthBytes;
        pos = copyPlain(out, pos, bytes, at, count);
        at += count;
        break;
      }
      case 1:
        pos = copyBack(out, pos, ((high >> 3) << 8) | bytes.readUInt8(at), (high & 7) + 4);
        at += 1;
        break;
      case 2:
        pos = copyBack(out, pos, bytes.readUInt16LE(at), high + 1);
        at += 2;
        break;
      default:
        pos = copyBack(out, pos, bytes.readUInt32LE(at), high + 1);
        at += 4;
    }
  }
  if (pos !== out.length) {
    throw new RangeError("compressed data is truncated");
  }
}
