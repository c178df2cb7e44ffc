// Hot path: per flush. No closures, no promises.
import { crc32 } from "@dt/codec";
import { readUint64, writeUint64, writeInt32 } from "@dt/codec/internal";

/**
 * Every flush, which is one write and one sync, starts with a frame:
 *
 * ```
 *  0  4  marker         a value that is not a valid record length
 *  4  4  crc            crc-32 of bytes [8,32), seeded with the crc of the segment header
 *  8  8  flush          flush number, increasing within the segment
 * 16  8  first index    index of the first record after the frame
 * 24  4  chain          chain of the preceding entry
 * 28  4  record bytes   size of the padded records after the frame
 * ```
 *
 * Only one flush is in flight at a time, so a valid frame proves that all earlier flushes were synced.
 * Invalid data before it is corruption of acknowledged entries. Invalid data after the last frame may be a
 * torn write. Stale frames in reused space have lower numbers or a different seed.
 */
export const FRAME_BYTES = 32;

/** Records are shorter than 2^31 bytes, so a first byte above 127 identifies a frame. */
export const FRAME_MARKER = 0xf1a5_4d7e;

export function writeFrame(
  buf: Buffer,
  at: number,
  seed: number,
  flush: number,
  firstIndex: number,
  prevChain: number,
  recordBytes: number,
): void {
  writeInt32(buf, at, FRAME_MARKER);
  writeUint64(buf, at + 8, flush);
  writeUint64(buf, at + 16, firstIndex);
  writeInt32(buf, at + 24, prevChain);
  writeInt32(buf, at + 28, recordBytes);
  writeInt32(buf, at + 4, crc32(buf, at + 8, at + FRAME_BYTES, seed));
}

/** Returns true for an intact frame of this segment. */
export function isFrame(buf: Buffer, at: number, end: number, seed: number): boolean {
  return (
    at + FRAME_BYTES <= end &&
    buf.readUInt32BE(at) === FRAME_MARKER &&
    buf.readUInt32BE(at + 4) === crc32(buf, at + 8, at + FRAME_BYTES, seed)
  );
}

export function frameFlush(buf: Buffer, at: number): number {
  return readUint64(buf, at + 8);
}

export function frameFirstIndex(buf: Buffer, at: number): number {
  return readUint64(buf, at + 16);
}

export function framePrevChain(buf: Buffer, at: number): number {
  return buf.readUInt32BE(at + 24);
}

export function frameRecordBytes(buf: Buffer, at: number): number {
  return buf.readUInt32BE(at + 28);
}
