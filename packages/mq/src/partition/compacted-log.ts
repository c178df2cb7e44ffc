import type { ByteReader, ByteWriter } from "@dt/codec";
import { readUint64, writeUint64, bisect } from "@dt/codec/internal";
import type { EntryCursor } from "@dt/raft";
import { BatchField, maxTimestamp, readInt64, recordCount } from "../batch/layout.ts";

/** The fields of a chunk entry, each a u64. A record batch follows, with its real base offset and leader epoch. */
const HEADER_FIELDS = [
  "fromOffset",
  "firstStampMs",
  "stampMs",
  "tombstoneEnd",
  "expiredOffset",
] as const;
export const CHUNK_HEADER_BYTES: number = 8 * HEADER_FIELDS.length;

export interface ChunkHeader {
  /** The batch replaces all messages from this offset up to its last record. */
  readonly fromOffset: number;
  /** Its records were first appended between these two times. */
  readonly firstStampMs: number;
  readonly stampMs: number;
  /** The offset after its last tombstone, or 0. */
  readonly tombstoneEnd: number;
  /** The pass removes the tombstones before this offset. */
  readonly expiredOffset: number;
}

export function encodeChunk(header: ChunkHeader, batch: Buffer): Buffer {
  const payload = Buffer.allocUnsafe(CHUNK_HEADER_BYTES + batch.length);
  HEADER_FIELDS.forEach((field, at) => writeUint64(payload, 8 * at, header[field]));
  batch.copy(payload, CHUNK_HEADER_BYTES);
  return payload;
}

export function readChunkHeader(buf: Buffer, start: number): ChunkHeader {
  return readFields(HEADER_FIELDS, (at) => readUint64(buf, start + 8 * at));
}

/** A log entry with the surviving messages between the previous chunk and `endOffset`. */
export interface Chunk {
  /** The offset after its last record. */
  readonly endOffset: number;
  readonly index: number;
  /** The size and the count include records that a trim or a later chunk has replaced. */
  readonly bytes: number;
  readonly count: number;
  /** The highest message timestamp. */
  readonly timestampMs: number;
  /** When its last record was first appended. */
  readonly stampMs: number;
}
const CHUNK_FIELDS = ["endOffset", "index", "bytes", "count", "timestampMs", "stampMs"] as const;

/** By `stampMs`, compaction had removed all values that the tombstones before `offset` delete. */
interface Horizon {
  readonly offset: number;
  readonly stampMs: number;
}
const HORIZON_FIELDS = ["offset", "stampMs"] as const;
const MAX_HORIZONS = 64;

/**
 * The index of a partition's compacted messages. The leader copies the surviving messages to the end of the raft log, in
 * chunks, so that the log's head can be dropped. Each chunk replaces one range of offsets atomically. Replication, crash
 * recovery and backups therefore treat compacted data like any other entry.
 *
 * Before `endOffset`, each key occurs at most once. Every chunk ends with a record, so a fetch always finds one.
 */
export class CompactedLog {
  /** The index of the last chunk or checkpoint entry, or 0. */
  lastIndex = 0;
  /** When the last chunk was written. */
  lastStampMs = 0;
  /** In offset order. */
  #chunks: Chunk[] = [];
  #horizons: Horizon[] = [];
  #expiredOffset = 0;

  get chunks(): readonly Chunk[] {
    return this.#chunks;
  }

  /** The messages from this offset on are still in their producers' batches. 0 without chunks. */
  get endOffset(): number {
    return this.#chunks.at(-1)?.endOffset ?? 0;
  }

  get bytes(): number {
    return this.#chunks.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get count(): number {
    return this.#chunks.reduce((sum, { count }) => sum + count, 0);
  }

  /** The lowest log index of any chunk, or Infinity. */
  get firstIndex(): number {
    return this.#chunks.reduce((first, { index }) => Math.min(first, index), Infinity);
  }

  /** The chunk with the first message at or after `offset`. */
  at(offset: number): Chunk | undefined {
    return this.#chunks[this.#positionOf(offset)];
  }

  /** Whether a tombstone that was first compacted by `stampMs` may remain. */
  hasTombstones(stampMs: number): boolean {
    return this.tombstoneEnd(stampMs) > this.#expiredOffset;
  }

  /** The tombstones before this offset were first compacted by `stampMs`, or have expired already. */
  tombstoneEnd(stampMs: number): number {
    return (
      this.#horizons.findLast((each) => each.stampMs <= stampMs)?.offset ?? this.#expiredOffset
    );
  }

  /** Applies a chunk entry. */
  add({ buf, start, end, index, timestampMs }: EntryCursor): void {
    const { fromOffset, stampMs, tombstoneEnd, expiredOffset } = readChunkHeader(buf, start);
    const batch = start + CHUNK_HEADER_BYTES;
    const endOffset =
      readInt64(buf, batch) + buf.readInt32BE(batch + BatchField.lastOffsetDelta) + 1;
    if (tombstoneEnd > this.endOffset) {
      this.#addHorizon({ offset: tombstoneEnd, stampMs: timestampMs });
    }
    this.#expire(Math.min(expiredOffset, endOffset));
    this.lastIndex = index;
    this.lastStampMs = timestampMs;
    const first = this.#positionOf(fromOffset);
    this.#chunks.splice(first, this.#positionOf(endOffset) - first, {
      endOffset,
      index,
      bytes: end - batch,
      count: recordCount(buf, batch),
      timestampMs: maxTimestamp(buf, batch),
      stampMs,
    });
  }

  trim(startOffset: number): void {
    if (this.#chunks.length > 0) {
      this.#chunks.splice(0, this.#positionOf(startOffset));
      this.#expire(startOffset);
    }
  }

  /** Writes the snapshot form, which consists of varints. */
  write(out: ByteWriter): void {
    out.varint(this.lastIndex);
    out.varint(this.lastStampMs);
    out.varint(this.#expiredOffset);
    writeRows(out, CHUNK_FIELDS, this.#chunks);
    writeRows(out, HORIZON_FIELDS, this.#horizons);
  }

  static read(input: ByteReader): CompactedLog {
    const log = new CompactedLog();
    log.lastIndex = input.varint();
    log.lastStampMs = input.varint();
    log.#expiredOffset = input.varint();
    log.#chunks = readRows(input, CHUNK_FIELDS);
    log.#horizons = readRows(input, HORIZON_FIELDS);
    return log;
  }

  #expire(offset: number): void {
    this.#expiredOffset = Math.max(this.#expiredOffset, offset);
    this.#horizons = this.#horizons.filter((each) => each.offset > offset);
  }

  /** A full list drops a horizon where they are densest. Its tombstones then expire with those of the next one. */
  #addHorizon(horizon: Horizon): void {
    const all = this.#horizons;
    if (all.push(horizon) > MAX_HORIZONS) {
      const spans = all.slice(2).map(({ stampMs }, at) => stampMs - (all[at] as Horizon).stampMs);
      all.splice(spans.indexOf(Math.min(...spans)) + 1, 1);
    }
  }

  /** The number of chunks that end at or before `offset`. */
  #positionOf(offset: number): number {
    return bisect(0, this.#chunks.length, (at) => (this.#chunks[at] as Chunk).endOffset <= offset);
  }
}

export function writeRows<K extends string>(
  out: ByteWriter,
  fields: readonly K[],
  rows: readonly Record<K, number>[],
): void {
  out.varint(rows.length);
  for (const row of rows) {
    fields.forEach((field) => out.varint(row[field]));
  }
}

export function readRows<K extends string>(
  input: ByteReader,
  fields: readonly K[],
): Record<K, number>[] {
  const rows: Record<K, number>[] = [];
  for (let left = input.varint(); left > 0; left--) {
    rows.push(readFields(fields, () => input.varint()));
  }
  return rows;
}

function readFields<K extends string>(
  fields: readonly K[],
  read: (at: number) => number,
): Record<K, number> {
  const row = {} as Record<K, number>;
  fields.forEach((field, at) => void (row[field] = read(at)));
  return row;
}
