// Hot path: per fetched batch. Bench: apps/bench mq.
import type { GroupEntries } from "@dt/raft";
import { memoryBudget } from "@dt/rpc";
import { BatchField, maxTimestamp, readInt64, recordCount } from "../../batch/layout.ts";
import type { FoundBatch, FoundBatches } from "../../command/fetch.ts";
import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { PartitionGroup } from "../partition-group.ts";
import { reserve } from "../resources.ts";
import { visitRecords } from "../unpack.ts";
import { ReadAhead } from "./read-ahead.ts";

/** A log index and the offset of the first message at or after it. */
interface ReadPosition {
  readonly index: number;
  readonly offset: number;
}

/** The result of a read. */
export interface ReadBatches extends FoundBatches {
  /** The memory held until `release`. It includes log entries that the read has skipped. */
  readonly heldBytes: number;
}

interface Piece extends ReadBatches {
  /** Where the next read starts, or null if there is nothing to read. */
  readonly next: ReadPosition | null;
}

/** Cached positions let sequential consumers skip the search. */
const MAX_POSITIONS = 256;
const SEARCH_BYTES = 1 << 20;

/** Reads the batches of a partition from its raft log. */
export class PartitionReader {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  /** The end positions of recent reads, by offset. */
  readonly #positions = new Map<number, ReadPosition>();
  readonly #ahead = new ReadAhead<Piece>();

  constructor(group: PartitionGroup, state: PartitionState) {
    this.#group = group;
    this.#state = state;
  }

  /** The offset of the oldest available message. */
  get startOffset(): number {
    return this.#state.startOffset;
  }

  /**
   * Reads about `maxBytes` of committed batches, starting with the one that contains `offset`. Returns at
   * least one batch unless the offset is at the end. Rejects like the group's `entries`.
   */
  async read(offset: number, maxBytes: number): Promise<ReadBatches> {
    const isSequential = this.#positions.has(offset);
    const piece =
      (await this.#ahead.take(offset, maxBytes)) ??
      (await this.#collect(this.#positionOf(offset), offset, maxBytes));
    const { batches, next, heldBytes } = piece;
    if (next !== null && batches.length > 0) {
      this.#remember(next);
    }
    const release = (): void => {
      piece.release();
      // The response has been encoded. Read ahead while the consumer processes it.
      if (isSequential && next !== null && next.offset < this.#state.nextOffset) {
        const { offset: nextOffset } = next;
        this.#ahead.begin(nextOffset, maxBytes, () => this.#collect(next, nextOffset, maxBytes));
      }
    };
    return { batches, heldBytes, release };
  }

  /**
   * Returns the offset of the first message at or after the timestamp, or the next offset if there
   * is none. A batch that cannot be read counts as one message.
   */
  async find(timestampMs: number): Promise<number> {
    const { marks, startOffset } = this.#state;
    const indexEntry = marks.beforeTime(timestampMs);
    let position: ReadPosition | null = indexEntry;
    while (position !== null && position.offset < this.#state.nextOffset) {
      await reserve("responses", SEARCH_BYTES);
      let read: GroupEntries | undefined;
      try {
        read = await this.#group.entries(position.index, SEARCH_BYTES);
        let next: number = position.offset;
        for (const { bizType, payload } of read.entries) {
          const count = bizType === EntryKind.batch ? recordCount(payload, 0) : 0;
          if (count > 0 && next + count > startOffset && maxTimestamp(payload, 0) >= timestampMs) {
            const at = await firstOfTime(payload, Math.max(0, startOffset - next), timestampMs);
            if (at !== null) {
              return next + at;
            }
          }
          next += count;
        }
        position = { index: read.nextIndex, offset: next };
      } finally {
        read?.release();
        memoryBudget.release("responses", SEARCH_BYTES);
      }
    }
    return this.#state.nextOffset;
  }

  async #collect(from: ReadPosition | null, offset: number, maxBytes: number): Promise<Piece> {
    const batches: FoundBatch[] = [];
    const releases: (() => void)[] = [];
    let bytes = 0;
    let heldBytes = 0;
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
        heldBytes += payload.length;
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
    return { batches, heldBytes, next: position, release };
  }

  /**
   * Uses the later of the cached position and the index entry, because the log may have been
   * compacted past the earlier one.
   */
  #positionOf(offset: number): ReadPosition | null {
    const position = this.#positions.get(offset);
    const indexEntry = this.#state.marks.atOffset(offset);
    return position === undefined || (indexEntry !== null && indexEntry.index > position.index)
      ? indexEntry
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

/** Returns the position in the batch of the first message from `from` on that is not older than the timestamp, or null. */
async function firstOfTime(
  batch: Buffer,
  from: number,
  timestampMs: number,
): Promise<number | null> {
  const deltaMs = timestampMs - readInt64(batch, BatchField.baseTimestamp);
  let found: number | null = null;
  const rejection = await visitRecords(batch, ({ timestampDelta }, at) => {
    found = at >= from && timestampDelta >= deltaMs ? at : null;
    return found !== null;
  });
  return rejection === null ? found : from;
}
