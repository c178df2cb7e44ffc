import { recordTimestamp } from "@dt/raft/internal";
import { recordCount } from "../batch/layout.ts";
import { EntryKind } from "../command/numbers.ts";
import type { OffsetIndexEntry } from "../partition/offset-index.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import type { PartitionGroup, PartitionLog } from "./partition-group.ts";
import { reserve } from "./resources.ts";

/** A message may outlive its retention by this share, or by the minimum. A busy partition therefore needs no search. */
const SLACK_SHARE = 1 / 100;
const MIN_SLACK_MS = 60_000;
const MIN_SEGMENT_MS = 3_600_000;
const URGENT_SEGMENT_MS = 10_000;
const SEARCH_BYTES = 256 << 10;

/**
 * Index entries and log segments end after a number of bytes, which can take a quiet partition years. This tells its
 * leader when and where to end them by age instead.
 */
export class QuietExpiry {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  /** Where the last search ended. */
  #found: OffsetIndexEntry | null = null;
  /** The first entry of the segment that was checked last. */
  #segment = { index: 0, stampMs: 0 };
  #rolledMs = 0;

  constructor(group: PartitionGroup, state: PartitionState) {
    this.#group = group;
    this.#state = state;
  }

  /** Whether the oldest message may be overdue. Compacted messages expire with their chunks. */
  isOverdue(nowMs: number, maxAgeMs: number): boolean {
    const { startOffset, dirtyOffset } = this.#state;
    const slackMs = Math.max(MIN_SLACK_MS, maxAgeMs * SLACK_SHARE);
    return startOffset === dirtyOffset && this.#ageMs(nowMs) > maxAgeMs + slackMs;
  }

  /** Returns the first batch that was appended at or after `oldestMs`, or an earlier one that contains `heldOffset` or is the last. */
  async search(oldestMs: number, heldOffset: number): Promise<OffsetIndexEntry | null> {
    using _memory = await reserve(SEARCH_BYTES);
    const lastOffset = Math.min(heldOffset, this.#state.nextOffset - 1);
    let { offset, index, bytes } = this.#first() ?? { offset: Infinity, index: 0, bytes: 0 };
    while (offset <= lastOffset) {
      const read = await this.#group.entries(index, SEARCH_BYTES);
      try {
        for (const entry of read.entries.filter(({ bizType }) => bizType === EntryKind.batch)) {
          const { payload, timestampMs: stampMs } = entry;
          const endOffset = offset + recordCount(payload, 0);
          if (stampMs >= oldestMs || endOffset > lastOffset) {
            this.#found = { offset, index: entry.index, bytes, timestampMs: -1, stampMs };
            return this.#found;
          }
          offset = endOffset;
          bytes += payload.length;
        }
      } finally {
        read.release();
      }
      if (read.nextIndex === index) {
        break;
      }
      index = read.nextIndex;
    }
    return null;
  }

  /**
   * Whether to roll the log, because its active segment has messages and is half as old as the retention. Without retained
   * messages, any segment counts. The period grows while jobs hold retention back, because each segment keeps snapshots.
   * An empty partition does not wait for that period while a replica lacks space.
   */
  async takeRoll(log: PartitionLog, nowMs: number, maxAgeMs: number): Promise<boolean> {
    const { startOffset, nextOffset, stampMs, compacted } = this.#state;
    const isShort = this.#group.lacksSpace || (this.#group.pausedReplicas?.().length ?? 0) > 0;
    const periodMs =
      isShort && startOffset === nextOffset
        ? URGENT_SEGMENT_MS
        : Math.max(MIN_SEGMENT_MS, maxAgeMs / 2, this.#ageMs(nowMs) / 2);
    const index = log.segmentStart(startOffset === nextOffset ? 0 : Infinity);
    if (nextOffset === 0 || nowMs - this.#rolledMs < periodMs || log.termAt(index) === null) {
      return false;
    }
    if (this.#segment.index !== index) {
      const [batch] = await log.read(index, index, 1);
      this.#segment = {
        index,
        stampMs: batch === undefined ? nowMs : recordTimestamp(batch.bytes, 0),
      };
    }
    const hasMessages = stampMs >= this.#segment.stampMs || compacted.lastIndex >= index;
    const isDue = hasMessages && nowMs - this.#segment.stampMs >= periodMs;
    this.#rolledMs = isDue ? nowMs : this.#rolledMs;
    return isDue;
  }

  #ageMs(nowMs: number): number {
    return nowMs - (this.#first()?.stampMs ?? nowMs);
  }

  /** The last known batch at or before the start offset. */
  #first(): OffsetIndexEntry | null {
    const { marks, startOffset } = this.#state;
    const indexed = marks.atOffset(startOffset);
    const { index = 0, offset = 0 } = this.#found ?? {};
    return indexed !== null && index > indexed.index && offset <= startOffset
      ? this.#found
      : indexed;
  }
}
