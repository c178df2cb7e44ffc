import { copyBack, copyPlain, OutputLimitError } from "./copy-back.ts";
import { runSlices, SLICE_BYTES, type Slices } from "./slices.ts";
import { xxhash32 } from "./xxhash32.ts";

export const LZ4_ID = 3;
const MAGIC = 0x184d2204;
/** Flags in the byte after the magic number. */
const Flag = { dictionary: 1, checksum: 4, size: 8, blockChecksum: 16 } as const;
/** The version and the reserved bit of the flags, and their only valid value. */
const FIXED_FLAGS = 0xc2;
const VERSION_1 = 0x40;
/** The valid values of the byte after the flags. */
const BLOCK_SIZES: readonly number[] = [0x40, 0x50, 0x60, 0x70];
/** Verifying a block takes about as long as this many more bytes. */
const BLOCK_COST = 256;
const STORED = 0x8000_0000;
const MIN_MATCH = 4;
/** A 4-bit length with this value continues in the following bytes. */
const MORE = 15;

/** Decompresses an LZ4 frame. Throws if the input is invalid or the output exceeds `maxBytes`. */
export function readLz4(bytes: Buffer, maxBytes: number): Buffer {
  return runSlices(lz4Slices(bytes, maxBytes));
}

/** `readLz4` in slices. */
export function* lz4Slices(bytes: Buffer, maxBytes: number): Slices<Buffer> {
  const flags = bytes.readUInt8(4);
  if (bytes.readUInt32LE(0) !== MAGIC || (flags & Flag.dictionary) !== 0) {
    throw new RangeError("not a supported LZ4 frame");
  }
  // The block size code 4 means 64 KiB, and each higher code quadruples it.
  const blockBytes = 2 ** (8 + 2 * ((bytes.readUInt8(5) >> 4) & 7));
  const checksumBytes = (flags & Flag.blockChecksum) === 0 ? 0 : 4;
  let at = (flags & Flag.size) === 0 ? 7 : 15;
  let out = Buffer.allocUnsafe(Math.min(maxBytes, 4 * bytes.length));
  let pos = 0;
  let pauseAt = SLICE_BYTES;
  /** The ends of the current block in the input and, at most, in the output. */
  let end = 0;
  let outEnd = 0;
  const readLength = (bits: number): number => {
    let length = bits;
    for (let more = bits === MORE ? 255 : 0; more === 255;) {
      more = bytes.readUInt8(at++);
      length += more;
    }
    return length;
  };
  const checked = (count: number): number => {
    if (at > end || pos + count > outEnd) {
      throw new RangeError("LZ4 block is truncated or exceeds the frame's block size");
    }
    if (pos + count > maxBytes) {
      throw new OutputLimitError(maxBytes);
    }
    return count;
  };
  for (;;) {
    const head = bytes.readUInt32LE(at);
    at += 4;
    if (head === 0) {
      return out.subarray(0, pos);
    }
    end = at + (head & ~STORED);
    outEnd = pos + blockBytes;
    if (outEnd > out.length && out.length < maxBytes) {
      const grown = Buffer.allocUnsafe(Math.min(maxBytes, 2 * out.length + blockBytes));
      out.copy(grown, 0, 0, pos);
      out = grown;
    }
    while (at < end) {
      const token = head >= STORED ? 0 : bytes.readUInt8(at++);
      const count = head >= STORED ? end - at : readLength(token >> 4);
      at += count;
      pos = copyPlain(out, pos, bytes, at - count, checked(count));
      if (at < end) {
        const distance = bytes.readUInt16LE(at);
        at += 2;
        pos = copyBack(out, pos, distance, checked(readLength(token & MORE) + MIN_MATCH));
      }
      if (at + pos >= pauseAt) {
        pauseAt = at + pos + SLICE_BYTES;
        yield;
      }
    }
    at = end + checksumBytes;
  }
}

/**
 * Verifies the header, the checksums and the end of a frame that decompresses to `content`, as Kafka's clients do.
 * `readLz4` does not verify them, so that batches stored by earlier versions stay readable.
 */
export function* verifyLz4(bytes: Buffer, content: Buffer): Slices<boolean> {
  const flags = bytes.readUInt8(4);
  const hasSize = (flags & Flag.size) !== 0;
  let at = hasSize ? 14 : 6;
  // A content size of 0 means that it is unknown.
  const size = hasSize ? Number(bytes.readBigUInt64LE(6)) : 0;
  if (
    (flags & FIXED_FLAGS) !== VERSION_1 ||
    !BLOCK_SIZES.includes(bytes.readUInt8(5)) ||
    (size !== 0 && size !== content.length) ||
    (((yield* xxhash32(bytes.subarray(4, at))) >>> 8) & 0xff) !== bytes.readUInt8(at++)
  ) {
    return false;
  }
  let cost = 0;
  for (let head = bytes.readUInt32LE(at); head !== 0; head = bytes.readUInt32LE(at)) {
    const start = at + 4;
    at = start + (head & ~STORED);
    cost += at - start + BLOCK_COST;
    if ((flags & Flag.blockChecksum) !== 0) {
      if ((yield* xxhash32(bytes.subarray(start, at))) !== bytes.readUInt32LE(at)) {
        return false;
      }
      at += 4;
    }
    if (cost >= SLICE_BYTES) {
      cost = 0;
      yield;
    }
  }
  at += 4;
  return (flags & Flag.checksum) === 0
    ? at === bytes.length
    : at + 4 === bytes.length && (yield* xxhash32(content)) === bytes.readUInt32LE(at);
}
