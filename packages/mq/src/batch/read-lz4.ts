import { copyBack, copyPlain } from "./copy-back.ts";

const MAGIC = 0x184d2204;
/** Flags in the byte after the magic number. */
const Flag = { dictionary: 1, checksum: 4, size: 8, blockChecksum: 16 } as const;
const STORED = 0x8000_0000;
const MIN_MATCH = 4;
/** A 4-bit length with this value continues in the following bytes. */
const MORE = 15;

/** Decompresses an LZ4 frame. Throws if the input is invalid or the output exceeds `maxBytes`. */
export function readLz4(bytes: Buffer, maxBytes: number): Buffer {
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
  for (;;) {
    const head = bytes.readUInt32LE(at);
    at += 4;
    if (head === 0) {
      return out.subarray(0, pos);
    }
    if (pos + blockBytes > out.length && out.length < maxBytes) {
      const grown = Buffer.allocUnsafe(Math.min(maxBytes, 2 * out.length + blockBytes));
      out.copy(grown, 0, 0, pos);
      out = grown;
    }
    const end = at + (head & ~STORED);
    pos =
      head >= STORED
        ? copyPlain(out, pos, bytes, at, end - at)
        : readBlock(bytes.subarray(at, end), out, pos);
    at = end + checksumBytes;
  }
}

/** Returns the end position of the output. */
function readBlock(block: Buffer, out: Buffer, begin: number): number {
  let at = 0;
  let pos = begin;
  const readLength = (bits: number): number => {
    let length = bits;
    for (let more = bits === MORE ? 255 : 0; more === 255;) {
      more = block.readUInt8(at++);
      length += more;
    }
    return length;
  };
  while (at < block.length) {
    const token = block.readUInt8(at++);
    const count = readLength(token >> 4);
    pos = copyPlain(out, pos, block, at, count);
    at += count;
    if (at < block.length) {
      const distance = block.readUInt16LE(at);
      at += 2;
      pos = copyBack(out, pos, distance, readLength(token & MORE) + MIN_MATCH);
    }
  }
  return pos;
}
