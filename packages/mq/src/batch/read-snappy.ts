import { copyBack, copyPlain } from "./copy-back.ts";

/** Java clients write this header, followed by length-prefixed blocks. */
const BLOCKS_MAGIC = Buffer.from("\x82SNAPPY\0", "latin1");
const BLOCKS_HEAD_BYTES = 16;
/** From this value on, the length of a literal is stored in the bytes after its tag. */
const LONG_LITERAL = 60;

/** Decompresses Snappy data. Throws if the input is invalid or the output exceeds `maxBytes`. */
export function readSnappy(bytes: Buffer, maxBytes: number): Buffer {
  if (!bytes.subarray(0, BLOCKS_MAGIC.length).equals(BLOCKS_MAGIC)) {
    return readBlock(bytes, maxBytes);
  }
  const parts: Buffer[] = [];
  let left = maxBytes;
  for (let at = BLOCKS_HEAD_BYTES; at < bytes.length;) {
    const start = at + 4;
    at = start + bytes.readUInt32BE(at);
    if (at > bytes.length) {
      throw new RangeError("Snappy block is truncated");
    }
    const part = readBlock(bytes.subarray(start, at), left);
    left -= part.length;
    parts.push(part);
  }
  return Buffer.concat(parts);
}

function readBlock(bytes: Buffer, maxBytes: number): Buffer {
  let at = 0;
  let length = 0;
  for (let shift = 0; ; shift += 7) {
    const byte = bytes.readUInt8(at++);
    length += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) {
      break;
    }
  }
  if (length > maxBytes) {
    throw new RangeError(`decompressed size of ${length} bytes exceeds the limit`);
  }
  const out = Buffer.allocUnsafe(length);
  let pos = 0;
  while (at < bytes.length) {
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
  if (pos !== length) {
    throw new RangeError("compressed data is truncated");
  }
  return out;
}
