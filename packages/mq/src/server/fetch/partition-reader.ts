// Hot path: per fetched batch. Bench: apps/bench mq.
import {
  BATCH_HEADER_BYTES,
  BatchField,
  CODEC_BITS,
  maxTimestamp,
  readInt64,
  recordCount,
} from "../../batch/layout.ts";
import { RecordCursor } from "../../batch/record-cursor.ts";
import type { FoundBatch, FoundBatches } from "../../command/fetch.ts";
import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { PartitionGroup } from "../partition-group.ts";
import { ReadAhead } from "./read-ahead.ts";

/** An entry, and the offset that its first message has, or that of the next batch behind it. */
interface ReadPosition {
  readonly index: number;
  readonly offset: number;
}

interface Piece extends FoundBatches {
  /** Where the next one begins; null when there is nothing to read. */
  readonly next: ReadPosition | null;
}

/** Readers that go on where they were need no search. */
const MAX_POSITIONS = 256;
const SEARCH_BYTES = 1 << 20;

/** Reads batches of a partition from the log of its group. */
export class PartitionReader {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  /** Where the last reads ended, by offset. */
  readonly #positions = new Map<number, ReadPosition>();
  readonly #ahead = new ReadAhead<Piece>();

  constructor(group: PartitionGroup, state: PartitionState) {
    this.#group = group;
    this.#state = state;
  }

  /** The first message that the partition has. */
  get startOffset(): number {
    return this.#state.startOffset;
  }

  /**
   * Committed batches from the one with `offset` on, about `maxBytes` of them and one at least; none when there is no
   * message yet. Rejects as `entries` of the group does.
   */
  async read(offset: number, maxBytes: number): Promise<FoundBatches> {
    const isGoingOn = this.#positions.has(offset);
    const piece =
      (await this.#ahead.take(offset, maxBytes)) ??
      (await this.#collect(this.#positionOf(offset), offset, maxBytes));
    const { batches, next } = piece;
    if (next !== null && batches.length > 0) {
      this.#remember(next);
    }
    const release = (): void => {
      piece.release();
      // The answer is made: the disk reads on while the reader deals with it.
      if (isGoingOn && next !== null && next.offset < this.#state.nextOffset) {
        const { offset: nextOffset } = next;
        this.#ahead.begin(nextOffset, maxBytes, () => this.#collect(next, nextOffset, maxBytes));
      }
    };
    return { batches, release };
  }

  /**
   * The offset of the first message of that time or later; the next one when there is none. Of a compressed batch it is the
   * first message.
   */
  async find(timestampMs: number): Promise<number> {
    const { marks, startOffset } = this.#state;
    const mark = marks.beforeTime(timestampMs);
    let position: ReadPosition | null = mark;
    while (position !== null && position.offset < this.#state.nextOffset) {
      const read = await this.#group.entries(position.index, SEARCH_BYTES);
      let next = position.offset;
      for (const { bizType, payload } of read.entries) {
        const count = bizType === EntryKind.batch ? recordCount(payload, 0) : 0;
        if (count > 0 && next + count > startOffset && maxTimestamp(payload, 0) >= timestampMs) {
          const at = Math.max(next + firstOfTime(payload, timestampMs), startOffset);
          if (at < next + count) {
            read.release();
            return at;
          }
        }
        next += count;
      }
      read.release();
      position = { index: read.nextIndex, offset: next };
    }
    return this.#state.nextOffset;
  }

  async #collect(from: ReadPosition | null, offset: number, maxBytes: number): Promise<Piece> {
    const batches: FoundBatch[] = [];
    const releases: (() => void)[] = [];
    let bytes = 0;
    let position = from;
    while (position !== null && position.offset < this.#state.nextOffset && bytes < maxBytes) {
      const isSearch = batches.length === 0 && position.offset < offset;
      const read = await this.#group.entries(
        position.index,
        isSearch ? SEARCH_BYTES : maxBytes - bytes,
      );
      const { entries, nextIndex } = read;
      releases.push(() => read.release());
      if (nextIndex === position.index) {
        break;
      }
      let next = position.offset;
      for (const { bizType, payload, term } of entries) {
        const count = bizType === EntryKind.batch ? recordCount(payload, 0) : 0;
        if (count > 0 && next + count > offset) {
          batches.push({ offset: next, term, bytes: payload });
          bytes += payload.length;
        }
        next += count;
      }
      position = { index: nextIndex, offset: next };
    }
    const release = (): void => releases.forEach((each) => each());
    return { batches, next: position, release };
  }

  /** The later one of what is remembered and the mark: the log may begin behind the other by now. */
  #positionOf(offset: number): ReadPosition | null {
    const position = this.#positions.get(offset);
    const mark = this.#state.marks.atOffset(offset);
    return position === undefined || (mark !== null && mark.index > position.index)
      ? mark
      : position;
  }

  #remember(position: ReadPosition): void {
    this.#positions.delete(position.offset);
    this.#positions.set(position.offset, position);
    if (this.#positions.size > MAX_POSITIONS) {
      const [oldest = 0] = this.#positions.keys();
      this.#positions.delete(oldest);
    }
  }
}

/** Place in the batch of its first message of that time or later. */
function firstOfTime(batch: Buffer, timestampMs: number): number {
  if ((batch.readUInt16BE(BatchField.attributes) & CODEC_BITS) !== 0) {
    return 0;
  }
  const deltaMs = timestampMs - readInt64(batch, BatchField.baseTimestamp);
  const cursor = new RecordCursor();
  cursor.reset(batch, BATCH_HEADER_BYTES, batch.length);
  while (cursor.next() && cursor.timestampDelta < deltaMs) {
    // Not yet.
  }
  return cursor.offsetDelta;
}
