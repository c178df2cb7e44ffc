import { crc32 } from "@dt/codec";
import { writeUint64 } from "@dt/codec/internal";

/** The content size of every snapshot block except the last. */
export const BLOCK_CONTENT_BYTES = 64 << 10;
export const BLOCK_HEADER_BYTES = 8;
export const BLOCK_BYTES: number = BLOCK_HEADER_BYTES + BLOCK_CONTENT_BYTES;

/** The seed of a snapshot's block checksums, which is the crc of its salt. */
export function blockSeed(salt: Buffer): number {
  return crc32(salt, 0, salt.length);
}

/** Writes the header of a block whose `contentBytes` follow it. */
export function sealBlock(
  into: Buffer,
  at: number,
  contentBytes: number,
  seed: number,
  number: number,
): void {
  into.writeUInt32BE(contentBytes, at + 4);
  into.writeUInt32BE(blockCrc(into, at, contentBytes, seed, number), at);
}

/** Whether the block at `at` is intact and has the expected number and size. */
export function isBlockGood(
  bytes: Buffer,
  at: number,
  contentBytes: number,
  seed: number,
  number: number,
): boolean {
  return (
    bytes.readUInt32BE(at + 4) === contentBytes &&
    bytes.readUInt32BE(at) === blockCrc(bytes, at, contentBytes, seed, number)
  );
}

/** Returns the size of the data file for a snapshot of `byteLength`. */
export function dataFileBytes(byteLength: number): number {
  return byteLength + Math.ceil(byteLength / BLOCK_CONTENT_BYTES) * BLOCK_HEADER_BYTES;
}

const numberBytes: Buffer = Buffer.alloc(8);

function blockCrc(
  bytes: Buffer,
  at: number,
  contentBytes: number,
  seed: number,
  number: number,
): number {
  writeUint64(numberBytes, 0, number);
  const numberCrc = crc32(numberBytes, 0, 8, seed);
  return crc32(bytes, at + 4, at + BLOCK_HEADER_BYTES + contentBytes, numberCrc);
}
