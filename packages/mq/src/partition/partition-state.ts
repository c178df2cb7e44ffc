// Hot path: per batch. Bench: apps/bench mq. No closures, no promises, no views.
import { readUint64 } from "@dt/codec/internal";
import type { EntryCursor, SnapshotSource, StateMachine } from "@dt/raft";
import { historyTerm, type HistoryStart } from "@dt/raft/internal";
import { BatchField, maxTimestamp, readInt64, recordCount } from "../batch/layout.ts";
import { COMPACTION_LEVEL, EntryKind } from "../command/numbers.ts";
import type { QueueSummary } from "../command/work.ts";
import { historyTermOf, withUncommitted, type Histories } from "../history.ts";
import { CompactedLog } from "./compacted-log.ts";
import { OffsetIndex } from "./offset-index.ts";
import { decodePartition, encodePartition } from "./partition-snapshot.ts";
import { ProducerTable } from "./producer-table.ts";
import { summarizeQueues } from "./queue-description.ts";
import {
  INDEXED_TRIM_BYTES,
  readFirstRetained,
  STEP_TRIM_BYTES,
  UNCOMMITTED_TRIM_BYTES,
} from "./trim-entry.ts";
import { decodeWorkChange } from "./work-change.ts";
import { WorkQueues } from "./work-queues.ts";

const KINDS: ReadonlySet<number> = new Set(Object.values(EntryKind));

/**
 * The state machine of a partition. It holds only metadata, because the messages stay in the log.
 * The result of a batch entry is its first offset, and that of a trim is the new start offset. A
 * work queue entry or a chunk results in 1 if it took effect, else 0.
 */
export class PartitionState implements StateMachine<number> {
  readonly marks: OffsetIndex = new OffsetIndex();
  readonly producers: ProducerTable = new ProducerTable();
  readonly queues: WorkQueues = new WorkQueues();
  /** @internal */
  compacted: CompactedLog = new CompactedLog();
  /** @internal */
  histories: Histories = [];
  /** The argument of `onUncommittedTail` until the leader has recorded it, and otherwise 0. It is not replicated. @internal */
  tailAfterIndex = 0;
  /** The offset of the oldest available message. */
  startOffset = 0;
  /** The offset that the next message will get. */
  nextOffset = 0;
  /** The total size of all batches ever appended. */
  bytes = 0;
  /** The highest message timestamp, or -1 if there has been no message. */
  timestampMs = -1;
  /** When the leader appended the last batch. */
  stampMs = 0;
  /** Log entries before this index contain no available message. */
  retainedIndex = 1;
  /** Called after entries were applied or a snapshot was restored. It must only schedule work. */
  onChange: (() => void) | null = null;
  /** Called for each checkpoint entry. It must only schedule work. @internal */
  onCheckpoint: ((step: number) => void) | null = null;
  /** Returns the arguments that name this partition in a command. @internal */
  cliName: (() => string | undefined) | null = null;
  /** Set once a consumer fetches from this replica, so that the leader reports each commit immediately. */
  isAwaited = false;
  /** The retained index at the start of each backup in progress, lowest first. */
  readonly #holds: number[] = [];
  readonly #hasSpace: () => boolean;
  readonly #spareBytes: (() => number | undefined) | undefined;

  /** The arguments are those of `PartitionHost`. */
  constructor(hasSpace: () => boolean = () => true, spareBytes?: () => number | undefined) {
    this.#hasSpace = hasSpace;
    this.#spareBytes = spareBytes;
  }

  get spareBytes(): number | undefined {
    return this.#spareBytes?.();
  }

  /** Compaction moves messages to later entries, which a paused replica does not get. @internal */
  deletedBeforeIndex(): number {
    return this.startOffset >= this.compacted.endOffset ? this.retainedIndex : 0;
  }

  get lacksSpace(): boolean {
    return !this.#hasSpace();
  }

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(
        entries.bizType === EntryKind.batch ? this.#append(entries) : this.#change(entries),
      );
    }
    this.onChange?.();
  }

  /** No entry's result depends on the histories, so replicas of all feature levels record them. @internal */
  startHistory({ term, timestampMs, isLate }: HistoryStart): void {
    const last = historyTermOf(this.histories);
    if (!isLate && term > last) {
      // Soon after another history, the raft term is ahead of the clock. A later restore could repeat it, or fall below it.
      const own = Math.max(last + 1, Math.min(term, historyTerm(0, timestampMs)));
      this.histories = [...this.histories, { term: own, offset: this.nextOffset, timestampMs }];
    }
  }

  /** @internal */
  onUncommittedTail(commitIndex: number): void {
    this.tailAfterIndex = commitIndex;
  }

  accepts(bizType: number, level: number = COMPACTION_LEVEL): boolean {
    const isCompaction = bizType === EntryKind.chunk || bizType === EntryKind.checkpoint;
    return isCompaction ? level >= COMPACTION_LEVEL : KINDS.has(bizType);
  }

  /** The first offset that is neither deleted nor compacted. `marks` indexes the messages from there on. */
  get dirtyOffset(): number {
    return Math.max(this.startOffset, this.compacted.endOffset);
  }

  /** The number of available messages. It is approximate if some are compacted. */
  get messageCount(): number {
    const { startOffset, dirtyOffset, nextOffset } = this;
    return Math.min(this.compacted.count, dirtyOffset - startOffset) + nextOffset - dirtyOffset;
  }

  /** The approximate size of the available messages. */
  get retainedBytes(): number {
    return this.compacted.bytes + this.bytes - (this.marks.all[0]?.bytes ?? this.bytes);
  }

  queueSummaries(): QueueSummary[] {
    return summarizeQueues(this);
  }

  firstRetainedIndex(): number {
    const holds = this.#holds;
    if (holds.length > 0 && this.lacksSpace) {
      // A stalled backup fails instead of filling the disk.
      holds.length = 0;
    }
    return holds[0] ?? this.retainedIndex;
  }

  /** A read starts at an index entry or a chunk, so the loss extends to the nearest ones. @internal */
  describeLoss(firstIndex: number, lastIndex: number): { what: string; remedy: string } {
    const { chunks } = this.compacted;
    const { all: marks } = this.marks;
    const lost = [
      ...chunks.map(({ index, endOffset: end }, at) => ({
        from: index,
        to: index,
        start: chunks[at - 1]?.endOffset ?? 0,
        end,
      })),
      ...marks.map(({ index, offset }, at) => ({
        from: index,
        to: (marks[at + 1]?.index ?? Infinity) - 1,
        start: offset,
        end: marks[at + 1]?.offset ?? this.nextOffset,
      })),
    ].filter(({ from }) => from <= lastIndex);
    const start = Math.max(this.startOffset, lost.find(({ to }) => to >= firstIndex)?.start ?? 0);
    const end = lost.at(-1)?.end ?? start;
    return {
      what:
        end > start
          ? `messages between offsets ${start} and ${end - 1}`
          : "entries without messages",
      remedy: `run dt mq topic trim ${this.cliName?.() ?? "TOPIC --partition N"} --before ${end}, which deletes all earlier messages`,
    };
  }

  /** What a backup without the log omits. @internal */
  backupCounts(): { messages: number; pendingJobs: { queue: string; jobs: number }[] } {
    const pendingJobs = this.queueSummaries().map(({ queue, left, open }) => ({
      queue,
      jobs: left + open + (this.queues.all.get(queue)?.control?.failed.size ?? 0),
    }));
    return { messages: this.messageCount, pendingJobs };
  }

  /** Keeps this replica's log for a backup until the result is called. A compaction pass would drop all of it. @internal */
  holdLog(): () => void {
    const index = this.retainedIndex;
    this.#holds.push(index);
    return () => {
      const at = this.#holds.indexOf(index);
      if (at >= 0) {
        this.#holds.splice(at, 1);
      }
    };
  }

  /** Drops all messages, for a log that continues after the entry at `index`. Offsets keep increasing. */
  forget(index: number): void {
    this.#trim(this.nextOffset, index + 1);
  }

  takeSnapshot(level?: number): SnapshotSource {
    let rest: Buffer | null = encodePartition(this, level);
    return {
      next(maxBytes) {
        const chunk = rest?.subarray(0, maxBytes) ?? null;
        rest = rest !== null && rest.length > maxBytes ? rest.subarray(maxBytes) : null;
        return chunk;
      },
      close() {
        rest = null;
      },
    };
  }

  /** Rejects with DT_MQ_BAD_SNAPSHOT and leaves the state unchanged if the snapshot is malformed. */
  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    decodePartition(Buffer.concat(parts), this);
    this.onChange?.();
  }

  #append(entries: EntryCursor): number {
    const { buf, start, end, index, timestampMs: stampMs } = entries;
    const offset = this.nextOffset;
    const count = recordCount(buf, start);
    if (this.marks.isDue(this.bytes, this.compacted.lastIndex)) {
      const { bytes, timestampMs } = this;
      this.marks.add({ offset, index, bytes, timestampMs, stampMs });
    }
    const id = readInt64(buf, start + BatchField.producerId);
    if (id >= 0) {
      const epoch = buf.readInt16BE(start + BatchField.producerEpoch);
      const sequence = buf.readInt32BE(start + BatchField.baseSequence);
      this.producers.stored(id, epoch, { sequence, count, offset }, stampMs);
    }
    this.nextOffset = offset + count;
    this.bytes += end - start;
    this.stampMs = stampMs;
    this.queues.appended(this.nextOffset, stampMs);
    this.timestampMs = Math.max(this.timestampMs, maxTimestamp(buf, start));
    return offset;
  }

  #change(entry: EntryCursor): number {
    const { bizType, buf, start, end, index } = entry;
    switch (bizType) {
      case EntryKind.chunk:
        return Number(this.#addChunk(entry));
      case EntryKind.checkpoint:
        this.compacted.lastIndex = index;
        this.onCheckpoint?.(buf.readUInt8(start));
        return 1;
      case EntryKind.work:
        return Number(
          this.compacted.endOffset === 0 &&
            this.queues.change(decodeWorkChange(buf, start, end), this.startOffset, index),
        );
      case EntryKind.deleteQueue:
        return Number(this.queues.delete(buf.toString("utf8", start, end)));
      default:
        if (end - start === STEP_TRIM_BYTES) {
          this.onCheckpoint?.(buf.readUInt8(end - 1));
        } else if (end - start === INDEXED_TRIM_BYTES) {
          this.marks.startAt(readFirstRetained(buf, start));
        } else if (end - start === UNCOMMITTED_TRIM_BYTES) {
          this.histories = withUncommitted(this.histories, readUint64(buf, start + 8));
        }
        return this.#trim(readUint64(buf, start), index);
    }
  }

  /** Work queues rely on consecutive offsets, so a partition never has both queues and chunks. */
  #addChunk(entry: EntryCursor): boolean {
    if (this.queues.all.size > 0) {
      return false;
    }
    this.compacted.add(entry);
    this.#trim(this.startOffset, entry.index);
    return true;
  }

  /** The start offset never decreases and never exceeds the next offset. */
  #trim(offset: number, index: number): number {
    this.startOffset = Math.min(Math.max(offset, this.startOffset), this.nextOffset);
    this.compacted.trim(this.startOffset);
    const { firstIndex } = this.compacted;
    if (this.dirtyOffset === this.nextOffset) {
      this.marks.clear();
      this.retainedIndex = Math.min(firstIndex, index);
    } else {
      this.marks.trim(this.dirtyOffset);
      const needed = Math.min(firstIndex, this.marks.all[0]?.index ?? 1);
      this.retainedIndex = Math.max(this.retainedIndex, needed);
    }
    this.queues.trim(this.startOffset);
    return this.startOffset;
  }
}
