// Hot path: per journal batch. Bench: dt bench log --groups 100.
import { crc32 } from "@dt/codec";
import { readUint64, writeUint64, writeInt32 } from "@dt/codec/internal";
import { checkVersion, STORE_ID_BYTES } from "./log-identity.ts";
import { SALT_BYTES } from "./segment-header.ts";

/** The size of the header block, and the alignment of frames. */
export const JOURNAL_BLOCK_BYTES = 4096;
const JOURNAL_FORMAT_VERSION = 2;
const MAGIC = Buffer.from("DTRFTJNL", "latin1");
const HEADER_CRC_AT = 60;

/** First block of a journal file. Layout in docs/internals/log-format.md. */
export interface JournalHeader {
  readonly storeId: Buffer;
  /** Incremented each time a file is started. The file with the higher epoch continues the other. */
  readonly epoch: number;
  /** The number of frames in the previous file. */
  readonly framesBefore: number;
  readonly salt: Buffer;
}

/** Writes the block and returns its crc, which seeds the frames of the file. */
export function encodeJournalHeader(header: JournalHeader, into: Buffer, at: number): number {
  into.fill(0, at, at + JOURNAL_BLOCK_BYTES);
  MAGIC.copy(into, at);
  writeInt32(into, at + 8, JOURNAL_FORMAT_VERSION);
  header.storeId.copy(into, at + 12);
  writeUint64(into, at + 28, header.epoch);
  writeUint64(into, at + 36, header.framesBefore);
  header.salt.copy(into, at + 44);
  const crc = crc32(into, at, at + HEADER_CRC_AT);
  writeInt32(into, at + HEADER_CRC_AT, crc);
  return crc;
}

/** Returns null if the header is missing or corrupt. Throws DT_LOG_FORMAT. */
export function decodeJournalHeader(
  block: Buffer,
  file: string,
): {
  readonly header: JournalHeader;
  readonly seed: number;
  readonly extentBytes: number;
} | null {
  if (block.length < JOURNAL_BLOCK_BYTES || !block.subarray(0, MAGIC.length).equals(MAGIC)) {
    return null;
  }
  const seed = crc32(block, 0, HEADER_CRC_AT);
  if (seed !== block.readUInt32BE(HEADER_CRC_AT)) {
    return null;
  }
  const version = block.readUInt32BE(8);
  checkVersion(file, version, JOURNAL_FORMAT_VERSION);
  return {
    seed,
    extentBytes: version === 1 ? EXTENT_BYTES_V1 : EXTENT_BYTES,
    header: {
      storeId: Buffer.from(block.subarray(12, 12 + STORE_ID_BYTES)),
      epoch: readUint64(block, 28),
      framesBefore: readUint64(block, 36),
      salt: Buffer.from(block.subarray(44, 44 + SALT_BYTES)),
    },
  };
}

/** Whether a block starts with the journal magic and this store id. */
export function startsHeader(block: Buffer, storeId: Buffer): boolean {
  const found = block.subarray(12, 12 + STORE_ID_BYTES);
  return block.subarray(0, MAGIC.length).equals(MAGIC) && found.equals(storeId);
}

/** One flush in a journal frame. */
export interface Extent {
  readonly groupId: number;
  /** Identify the target segment: the crc of its header and the index in its name. */
  readonly seed: number;
  readonly segmentFirstIndex: number;
  readonly firstIndex: number;
  /** The offset in the segment. */
  readonly position: number;
  readonly length: number;
  readonly crc: number;
  /** The last index and chain of the flush. Both are 0 in version 1 files. */
  readonly lastIndex: number;
  readonly lastChain: number;
}

const FRAME_MARKER = 0xf1a5_4d7f;
const TRAILER_MARKER = 0xf1a5_4d80;
const HEAD_BYTES = 24;
const EXTENT_BYTES = 48;
const EXTENT_BYTES_V1 = 40;
const TRAILER_BYTES = 16;
const CRC_POLYNOMIAL = 0xedb8_8320;

/** The size of an extent table entry in each version, newest first. */
export const journalExtentBytes: readonly number[] = [EXTENT_BYTES, EXTENT_BYTES_V1];

/** Returns the size of a frame. */
export function journalFrameBytes(extentCount: number, contentBytes: number): number {
  const bytes = 2 * tableBytes(extentCount) + contentBytes + TRAILER_BYTES;
  return Math.ceil(bytes / JOURNAL_BLOCK_BYTES) * JOURNAL_BLOCK_BYTES;
}

/** Returns the offset of the first extent's content in a frame. */
export function tableBytes(extentCount: number, extentBytes = EXTENT_BYTES): number {
  return HEAD_BYTES + extentCount * extentBytes;
}

/** Writes an extent table entry. Call it before `sealFrame`. */
export function writeExtent(
  into: Buffer,
  at: number,
  number: number,
  groupId: number,
  extent: Omit<Extent, "groupId" | "length" | "crc">,
  length: number,
  crc: number,
): void {
  const entry = at + HEAD_BYTES + number * EXTENT_BYTES;
  writeInt32(into, entry, groupId);
  writeInt32(into, entry + 4, extent.seed);
  writeUint64(into, entry + 8, extent.segmentFirstIndex);
  writeUint64(into, entry + 16, extent.firstIndex);
  writeInt32(into, entry + 24, extent.position);
  writeInt32(into, entry + 28, length);
  writeInt32(into, entry + 32, crc);
  writeInt32(into, entry + 36, extent.lastChain);
  writeUint64(into, entry + 40, extent.lastIndex);
}

/** Completes a frame by writing its header, the copy of header and table, and the trailer. */
export function sealFrame(
  into: Buffer,
  at: number,
  seed: number,
  frame: number,
  extentCount: number,
  contentBytes: number,
): void {
  const table = tableBytes(extentCount);
  const frameBytes = journalFrameBytes(extentCount, contentBytes);
  writeInt32(into, at, FRAME_MARKER);
  writeUint64(into, at + 8, frame);
  writeInt32(into, at + 16, extentCount);
  writeInt32(into, at + 20, frameBytes);
  writeInt32(into, at + 4, crc32(into, at + 8, at + table, seed));
  const end = at + frameBytes;
  const copyAt = end - TRAILER_BYTES - table;
  into.fill(0, at + table + contentBytes, copyAt);
  into.copyWithin(copyAt, at, at + table);
  writeInt32(into, end - TRAILER_BYTES, TRAILER_MARKER);
  writeInt32(into, end - 12, table);
  writeInt32(into, end - 8, frameBytes);
  writeInt32(into, end - 4, crc32(into, end - TRAILER_BYTES, end - 4, seed));
}

/** Recovers the seed from the trailer of the frame at `at`. Returns null if the frame's length is invalid. */
export function seedOfFrame(bytes: Buffer, at: number): number | null {
  const frameBytes = at + HEAD_BYTES <= bytes.length ? bytes.readUInt32BE(at + 20) : 0;
  const end = at + frameBytes;
  if (frameBytes < JOURNAL_BLOCK_BYTES || end > bytes.length) {
    return null;
  }
  // Every step of CRC-32 is reversible: this runs it backwards from the stored checksum.
  let state = ~bytes.readUInt32BE(end - 4);
  for (let i = end - 5; i >= end - TRAILER_BYTES; i--) {
    for (let bit = 0; bit < 8; bit++) {
      state = state < 0 ? ((state ^ CRC_POLYNOMIAL) << 1) | 1 : state << 1;
    }
    state ^= bytes.readUInt8(i);
  }
  return ~state >>> 0;
}

export interface JournalFrame {
  readonly number: number;
  readonly at: number;
  readonly end: number;
  /** The offset of the first extent's content. The others follow it. */
  readonly contentAt: number;
  readonly extents: readonly Extent[];
}

/** Returns the frame that starts at `at`, or null if its header is corrupt. */
export function frameAt(
  bytes: Buffer,
  at: number,
  seed: number,
  extentBytes = EXTENT_BYTES,
): JournalFrame | null {
  return readTable(bytes, at, at, seed, extentBytes);
}

/** Returns the frame that ends at `end`, using the copy of its header, or null if that is corrupt. */
export function frameEndingAt(
  bytes: Buffer,
  end: number,
  seed: number,
  extentBytes = EXTENT_BYTES,
): JournalFrame | null {
  const trailerAt = end - TRAILER_BYTES;
  if (
    trailerAt < 0 ||
    bytes.readUInt32BE(trailerAt) !== TRAILER_MARKER ||
    bytes.readUInt32BE(end - 4) !== crc32(bytes, trailerAt, end - 4, seed)
  ) {
    return null;
  }
  const at = end - bytes.readUInt32BE(end - 8);
  const from = trailerAt - bytes.readUInt32BE(end - 12);
  return at < 0 ? null : readTable(bytes, from, at, seed, extentBytes);
}

/** Reads the header and table of the frame at `at`. `from` points to the original or the copy. */
function readTable(
  bytes: Buffer,
  from: number,
  at: number,
  seed: number,
  extentBytes: number,
): JournalFrame | null {
  if (from < 0 || from + HEAD_BYTES > bytes.length || bytes.readUInt32BE(from) !== FRAME_MARKER) {
    return null;
  }
  const extentCount = bytes.readUInt32BE(from + 16);
  const frameBytes = bytes.readUInt32BE(from + 20);
  const table = tableBytes(extentCount, extentBytes);
  const end = from + table;
  if (
    end > bytes.length ||
    at + frameBytes > bytes.length ||
    bytes.readUInt32BE(from + 4) !== crc32(bytes, from + 8, end, seed)
  ) {
    return null;
  }
  const extents: Extent[] = [];
  for (let i = from + HEAD_BYTES; i < end; i += extentBytes) {
    extents.push(readExtent(bytes, i, extentBytes));
  }
  const number = readUint64(bytes, from + 8);
  return { number, at, end: at + frameBytes, contentAt: at + table, extents };
}

function readExtent(bytes: Buffer, at: number, extentBytes: number): Extent {
  const hasEnd = extentBytes === EXTENT_BYTES;
  return {
    groupId: bytes.readUInt32BE(at),
    seed: bytes.readUInt32BE(at + 4),
    segmentFirstIndex: readUint64(bytes, at + 8),
    firstIndex: readUint64(bytes, at + 16),
    position: bytes.readUInt32BE(at + 24),
    length: bytes.readUInt32BE(at + 28),
    crc: bytes.readUInt32BE(at + 32),
    lastIndex: hasEnd ? readUint64(bytes, at + 40) : 0,
    lastChain: hasEnd ? bytes.readUInt32BE(at + 36) : 0,
  };
}
