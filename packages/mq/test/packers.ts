import * as zlib from "node:zlib";
import { setProducerSequence } from "../src/batch/batch-writer.ts";
import { BATCH_HEADER_BYTES, BatchField } from "../src/batch/layout.ts";

type Pack = (records: Buffer) => Buffer;

const BLOCK_BYTES = 64 << 10;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

function blocksOf(bytes: Buffer): Buffer[] {
  return Array.from({ length: Math.ceil(bytes.length / BLOCK_BYTES) }, (_, at) =>
    bytes.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES),
  );
}

function u32le(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

export function varint(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)];
}

/** Writes literals, and compresses only whole blocks of zeros. */
export function packSnappy(records: Buffer): Buffer {
  const zeros = Buffer.concat([
    Buffer.from([0, 0]),
    Buffer.alloc(3 * 1023, Buffer.from([0xfe, 1, 0])),
    Buffer.from([0xfa, 1, 0]),
  ]);
  const blocks = blocksOf(records).flatMap((block) =>
    block.equals(ZEROS) ? [zeros] : [Buffer.from([0xfc]), u32le(block.length - 1), block],
  );
  return Buffer.concat([Buffer.from(varint(records.length)), ...blocks]);
}

export function lz4Length(length: number): number[] {
  const rest = length - 15;
  return rest < 0 ? [] : [...Buffer.alloc(Math.floor(rest / 255), 255), rest % 255];
}

/** A frame of 64 KiB blocks. */
export function lz4Frame(
  blocks: readonly { readonly bytes: Buffer; readonly isStored: boolean }[],
): Buffer {
  const parts = blocks.flatMap(({ bytes, isStored }) => [
    u32le(bytes.length + (isStored ? 2 ** 31 : 0)),
    bytes,
  ]);
  return Buffer.concat([Buffer.from("04224d18604082", "hex"), ...parts, u32le(0)]);
}

/** Writes stored blocks, and compresses only whole blocks of zeros. */
export function packLz4(records: Buffer): Buffer {
  const zeros = Buffer.from([0x1f, 0, 1, 0, ...lz4Length(BLOCK_BYTES - 10), 0x50, 0, 0, 0, 0, 0]);
  return lz4Frame(
    blocksOf(records).map((bytes) =>
      bytes.equals(ZEROS) ? { bytes: zeros, isStored: false } : { bytes, isStored: true },
    ),
  );
}

/** The name, id and compression function of each codec that this version of Node.js can read. */
export const PACKERS: readonly (readonly [string, number, Pack])[] = [
  ["gzip", 1, (records) => zlib.gzipSync(records, { level: 1 })],
  ["Snappy", 2, packSnappy],
  ["LZ4", 3, packLz4],
  ["zstd", 4, (records) => zlib.zstdCompressSync(records)],
];

/** Replaces the records of an uncompressed batch with the result of `pack`, and labels them with a codec. */
export function packedBatch(plain: Buffer, codec: number, pack: Pack): Buffer {
  const batch = Buffer.concat([
    plain.subarray(0, BATCH_HEADER_BYTES),
    pack(plain.subarray(BATCH_HEADER_BYTES)),
  ]);
  batch.writeInt32BE(batch.length - BatchField.leaderEpoch, BatchField.length);
  batch.writeUInt16BE(codec, BatchField.attributes);
  setProducerSequence(batch, null);
  return batch;
}
