// Hot path: per fetched batch. Bench: apps/bench mq.
import { RaftError, type GroupEntries } from "@dt/raft";
import { BatchField, maxTimestamp, readInt64, recordCount } from "../../batch/layout.ts";
import type { FoundBatches } from "../../command/fetch.ts";
import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { StampedBatch } from "../compaction/stored-records.ts";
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
  readonly batches: readonly StampedBatch[];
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
/** A read ends early when it holds this much of the entries between its batches. */
const MAX_SKIPPED_BYTES = 4 << 20;

/** Reads the producers' batches from a partition's raft log. `CompactedReader` adds the compacted messages. */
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
    if (offset < this.#state.compacted.endOffset && offset >= this.#state.startOffset) {
      const cause = new Error(`offset ${offset} is compacted`);
      throw new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause });
    }
    const isSequential = this.#positions.has(offset);
    // Compaction may remove the index entry while this waits.
    const position = this.#positionOf(offset);
    const piece =
      (await this.#ahead.take(offset, maxBytes)) ??
      (await this.#collect(position, offset, maxBytes));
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
    const { marks, dirtyOffset: startOffset } = this.#state;
    const indexEntry = marks.beforeTime(timestampMs);
    let position: ReadPosition | null = indexEntry;
    while (position !== null && position.offset < this.#state.nextOffset) {
      using _memory = await reserve(SEARCH_BYTES);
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
        position = this.#skipAhead({ index: read.nextIndex, offset: next });
      } finally {
        read?.release();
      }
    }
    return this.#state.nextOffset;
  }

  async #collect(from: ReadPosition | null, offset: number, maxBytes: number): Promise<Piece> {
    const batches: StampedBatch[] = [];
    const releases: (() => void)[] = [];
    let bytes = 0;
    let heldBytes = 0;
    let position = from;
    while (position !== null && position.offset < this.#state.nextOffset && bytes < maxBytes) {
      const isSearch = batches.length === 0 && position.offset < offset;
      let read: GroupEntries;
      try {
        read = await this.#group.entries(
          position.index,
          isSearch ? SEARCH_BYTES : maxBytes - bytes,
        );
      } catch (error) {
        if (batches.length === 0) {
          throw error;
        }
        break; // The next read starts here, and reports the error.
      }
      const { entries, nextIndex } = read;
      if (nextIndex === position.index) {
        read.release();
        break;
      }
      let next = position.offset;
      let readBytes = 0;
      const countBefore = batches.length;
      for (const { bizType, payload, term, timestampMs: stampMs } of entries) {
        readBytes += payload.length;
        const count = bizType === EntryKind.batch ? recordCount(payload, 0) : 0;
        if (count > 0 && next + count > offset) {
          batches.push({ offset: next, term, bytes: payload, firstStampMs: stampMs, stampMs });
          bytes += payload.length;
        }
        next += count;
      }
      if (batches.length === countBefore) {
        read.release();
      } else {
        releases.push(() => read.release());
        heldBytes += readBytes;
      }
      position = this.#skipAhead({ index: nextIndex, offset: next });
      if (heldBytes - bytes >= MAX_SKIPPED_BYTES) {
        break;
      }
    }
    const release = (): void => releases.forEach((each) => each());
    return { batches, heldBytes, next: position, release };
  }

  #positionOf(offset: number): ReadPosition | null {
    const position = this.#positions.get(offset);
    return position === undefined ? this.#state.marks.atOffset(offset) : this.#skipAhead(position);
  }

  /** Prefers a later index entry for the same offset. The log entries in between hold no batch, and may have been dropped. */
  #skipAhead(position: ReadPosition): ReadPosition {
    const indexEntry = this.#state.marks.atOffset(position.offset);
    return indexEntry !== null && indexEntry.index > position.index ? indexEntry : position;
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
