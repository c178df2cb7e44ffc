import { encodeChunk } from "../../partition/compacted-log.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import { reserve } from "../resources.ts";
import type { CompactedReader } from "./compacted-reader.ts";
import { BYTES_PER_KEY, KeyMap } from "./key-map.ts";
import { SparseBatch } from "./sparse-batch.ts";

/** Bounds the bitmap. Further messages are left to the next pass. */
const MAX_DIRTY_MESSAGES = 2 ** 27;

export interface PassOptions {
  /** Messages that were appended later are left as they are. */
  readonly appendedByMs: number;
  /** Tombstones that were first compacted by then are removed. */
  readonly expiredByMs: number;
  /** Retention deletes whole chunks, so the append times in one chunk are at most this far apart. */
  readonly chunkSpanMs: number;
  /** The uncompressed size of a chunk with several records. */
  readonly chunkBytes: number;
  readonly maxKeys: number;
  /** Called before each slice of work. It throws to cancel the pass. */
  check(): void;
  /** Called before the first chunk, with the estimated size of all chunks. Returns how many bytes fit. Default: all. */
  room?(survivingBytes: number): number;
  /** If not all chunks fit, the pass writes the first ones only if they leave this much more garbage than their size. */
  readonly minGainBytes?: number;
  /** Resolves when the chunk entry has been applied. */
  write(payload: Buffer): Promise<unknown>;
}

/**
 * One compaction of a partition. It maps the keys of the dirty messages, those after the last chunk, and marks every
 * message that they supersede. It repeats both steps if the keys exceed the map, and then copies the survivors once.
 *
 * It can stop after any chunk. Chunks are written in offset order, so a tombstone outlives the values that it deletes.
 */
export class CompactionPass {
  /** When the first message that was too recent for this pass was appended, or 0. */
  deferredStampMs = 0;
  /** Less than `whole` if the chunks did not fit. */
  extent: "whole" | "part" | "none" = "whole";
  readonly #state: PartitionState;
  readonly #reader: CompactedReader;
  readonly #options: PassOptions;
  readonly #startOffset: number;
  readonly #dirtyOffset: number;
  #endOffset: number;

  constructor(state: PartitionState, reader: CompactedReader, options: PassOptions) {
    this.#state = state;
    this.#reader = reader;
    this.#options = options;
    this.#startOffset = state.startOffset;
    this.#dirtyOffset = state.dirtyOffset;
    this.#endOffset = Math.min(state.nextOffset, state.dirtyOffset + MAX_DIRTY_MESSAGES);
  }

  async run(): Promise<void> {
    const { compacted } = this.#state;
    const { maxKeys, chunkBytes, expiredByMs } = this.#options;
    const dirtyCount = this.#endOffset - this.#dirtyOffset;
    const keyCount = Math.min(dirtyCount, maxKeys);
    const bitmapBytes = Math.ceil((compacted.count + dirtyCount) / 8);
    const heldBytes = keyCount * BYTES_PER_KEY + bitmapBytes + 3 * chunkBytes;
    using _memory = await reserve(heldBytes);
    const keys = new KeyMap(keyCount);
    // One bit for each message, by its position in a scan from the start.
    const superseded = new Uint8Array(bitmapBytes);
    let survivingBytes = compacted.bytes;
    for (let offset = this.#dirtyOffset; offset < this.#endOffset;) {
      const mappedEnd = await this.#map(keys, offset);
      if (mappedEnd > offset) {
        survivingBytes = await this.#mark(keys, superseded, mappedEnd);
      }
      offset = mappedEnd;
    }
    if (this.#endOffset > this.#dirtyOffset || compacted.hasTombstones(expiredByMs)) {
      const roomBytes = this.#options.room?.(survivingBytes) ?? Infinity;
      if (survivingBytes > roomBytes) {
        await this.#shorten(superseded, roomBytes);
      }
      if (this.extent !== "none") {
        await this.#copy(superseded);
      }
    }
  }

  /** Maps each key to its last offset, relative to the first dirty one. Returns the first offset that is not mapped. */
  async #map(keys: KeyMap, fromOffset: number): Promise<number> {
    keys.clear();
    for await (const records of this.#reader.scan(fromOffset, this.#endOffset)) {
      this.#options.check();
      while (records.next()) {
        const { key, offset, batch } = records;
        if (batch.stampMs > this.#options.appendedByMs) {
          this.deferredStampMs = batch.stampMs;
          this.#endOffset = offset;
          return offset;
        }
        if (key !== null && !keys.set(key, offset - this.#dirtyOffset)) {
          return offset;
        }
      }
    }
    return this.#endOffset;
  }

  /** Returns the estimated stored size of the unmarked messages before `endOffset`. */
  async #mark(keys: KeyMap, superseded: Uint8Array, endOffset: number): Promise<number> {
    let bytes = 0;
    let allBytes = 0;
    let position = 0;
    for await (const records of this.#reader.scan(this.#startOffset, endOffset)) {
      this.#options.check();
      for (; records.next(); position++) {
        allBytes += records.byteLength;
        if (!hasBit(superseded, position)) {
          const { key } = records;
          const last = key === null ? -1 : keys.get(key);
          if (last >= 0 && this.#dirtyOffset + last > records.offset) {
            setBit(superseded, position);
          } else {
            bytes += records.byteLength;
          }
        }
      }
    }
    // The chunks are compressed if the batches were.
    return allBytes === 0 ? 0 : bytes * Math.min(1, this.#state.retainedBytes / allBytes);
  }

  /**
   * Ends the pass before the first survivor that does not fit. Dirty batches can lie between the chunks of the previous
   * pass, so only those that it passes count as gain.
   */
  async #shorten(superseded: Uint8Array, roomBytes: number): Promise<void> {
    let bytes = 0;
    let position = 0;
    let endOffset = this.#startOffset;
    for await (const records of this.#reader.scan(this.#startOffset, this.#endOffset)) {
      this.#options.check();
      for (; bytes <= roomBytes && records.next(); position++) {
        if (!hasBit(superseded, position)) {
          bytes += records.byteLength;
          endOffset = bytes <= roomBytes ? records.offset + 1 : endOffset;
        }
      }
      if (bytes > roomBytes) {
        break;
      }
    }
    const { all } = this.#state.marks;
    const last = all.findLast(({ offset }) => offset <= endOffset);
    const passedBytes = last === undefined ? 0 : last.bytes - (all[0]?.bytes ?? 0);
    this.extent = passedBytes > roomBytes + (this.#options.minGainBytes ?? 0) ? "part" : "none";
    this.#endOffset = endOffset;
  }

  async #copy(superseded: Uint8Array): Promise<void> {
    const options = this.#options;
    const expiredOffset = this.#state.compacted.tombstoneEnd(options.expiredByMs);
    // The last message stays even if it is an expired tombstone, because a chunk ends with a record.
    const keptOffset = Math.min(expiredOffset, this.#endOffset - 1);
    let fromOffset = this.#startOffset;
    const write = async (full: SparseBatch): Promise<void> => {
      const { firstStampMs, stampMs, tombstoneEnd } = full;
      const header = { fromOffset, firstStampMs, stampMs, tombstoneEnd, expiredOffset };
      await options.write(encodeChunk(header, await full.sealPacked()));
      fromOffset = full.endOffset;
    };
    let chunk: SparseBatch | undefined;
    let position = 0;
    for await (const records of this.#reader.scan(this.#startOffset, this.#endOffset)) {
      options.check();
      for (; records.next(); position++) {
        if (hasBit(superseded, position) || (records.isTombstone && records.offset < keptOffset)) {
          continue;
        }
        chunk ??= new SparseBatch(records);
        const { stampMs } = records.batch;
        const isLate =
          stampMs > chunk.stampMs && stampMs - chunk.firstStampMs > options.chunkSpanMs;
        if (chunk.endOffset > 0 && (isLate || !chunk.hasRoom(records, options.chunkBytes))) {
          await write(chunk);
          chunk = new SparseBatch(records);
        }
        chunk.add(records);
      }
    }
    if (chunk !== undefined) {
      await write(chunk);
    }
  }
}

function hasBit(bits: Uint8Array, position: number): boolean {
  return ((bits[Math.floor(position / 8)] as number) & (1 << (position & 7))) !== 0;
}

function setBit(bits: Uint8Array, position: number): void {
  const at = Math.floor(position / 8);
  bits[at] = (bits[at] as number) | (1 << (position & 7));
}
