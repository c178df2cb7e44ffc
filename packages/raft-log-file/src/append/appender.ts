// Hot path: per write. Bench: bench/append.bench.ts. No promises.
import type { EntryBatch, Write } from "@dt/raft";
import { recordLength, storedBytes } from "@dt/raft/internal";
import type { Done } from "../fs/file-system.ts";
import type { FlushListener } from "./current-segment.ts";
import { FlushStager } from "./flush-stager.ts";
import type { LogCounters } from "./log-counters.ts";
import { Reports } from "./reports.ts";
import type { SegmentWriter } from "./segment-writer.ts";
import { type PreparationContext, WritePreparation } from "./write-preparation.ts";
import { type QueuedWrite, queuedWrite, WriteQueue } from "./write-queue.ts";
import { LogError } from "../log-error.ts";
import { MAX_SEGMENT_BYTES, maxRecordBytes, type ResolvedFileLogOptions } from "../options.ts";

const MAX_RECORD_BYTES = maxRecordBytes(MAX_SEGMENT_BYTES);

/** Validates a write without reference to the state of the log. */
function checkWrite(write: Write): LogError | null {
  const { reset, truncateFrom } = write;
  const afterReset = reset === null ? truncateFrom : reset.index + 1;
  if (truncateFrom > 0 && truncateFrom !== afterReset) {
    return new LogError({ code: "DT_LOG_GAP", expectedIndex: afterReset, index: truncateFrom });
  }
  let before: EntryBatch | null = null;
  for (const batch of write.batches) {
    const expectedIndex = before === null ? afterReset : before.lastIndex + 1;
    const prevChain = before?.chain ?? reset?.chain ?? batch.prevChain;
    if (
      batch.prevChain !== prevChain ||
      (expectedIndex > 0 && batch.firstIndex !== expectedIndex)
    ) {
      return new LogError({ code: "DT_LOG_GAP", expectedIndex, index: batch.firstIndex });
    }
    const rejection = batch.bytes.length > MAX_RECORD_BYTES ? largeRecord(batch) : null;
    if (rejection !== null) {
      return rejection;
    }
    before = batch;
  }
  return null;
}

function largeRecord(batch: EntryBatch): LogError | null {
  let index = batch.firstIndex;
  for (let at = 0; at < batch.bytes.length; index++) {
    const recordBytes = storedBytes(recordLength(batch.bytes, at));
    if (recordBytes > MAX_RECORD_BYTES) {
      return new LogError({
        code: "DT_LOG_RECORD_TOO_LARGE",
        index,
        recordBytes,
        maxRecordBytes: MAX_RECORD_BYTES,
      });
    }
    at += recordBytes;
  }
  return null;
}

export interface AppenderContext extends PreparationContext {
  readonly segmentBytes: number;
  readonly counters: LogCounters;
  readonly clock: { nowMs(): number };
  readonly onFlush: ResolvedFileLogOptions["onFlush"];
  /** Called when a write runs out of disk space. */
  readonly onFull: () => void;
}

/**
 * Group commit: stores the queued writes with one write and one sync, reports them, and repeats with the
 * writes queued in the meantime. Entries are acknowledged only in `onFlushed`, after the sync.
 */
export class Appender implements FlushListener {
  readonly #context: AppenderContext;
  readonly #writer: SegmentWriter;
  readonly #queue = new WriteQueue();
  readonly #stager: FlushStager;
  readonly #preparation: WritePreparation;
  /** One operation runs at a time: a flush, a status update, or the read that prepares a truncation. */
  #isBusy = false;
  /** The flush is limited to space that is already allocated. */
  #isTight = false;
  #poison: LogError | null = null;
  /** The start time of the flush. Set only with `onFlush`. */
  #flushStartMs = 0;
  readonly #reports = new Reports();
  #onIdle: (() => void) | null = null;

  constructor(context: AppenderContext) {
    this.#context = context;
    this.#writer = context.writer;
    this.#stager = new FlushStager(this.#queue, context.writer.buffer);
    this.#preparation = new WritePreparation(context);
  }

  write(write: Write, done: Done): void {
    const rejection = this.#poison ?? checkWrite(write);
    this.#queue.push(queuedWrite(write, done, rejection));
    this.#next();
    this.#reports.runSoon();
  }

  /** Poisons the log. All further writes are rejected, because the contents of the files are unknown. */
  fail(error: LogError): void {
    this.#poison ??= error;
    this.#queue.rejectAll(this.#poison);
    this.#proceed();
  }

  /** Durably records that entries before `headIndex` may be deleted. Flushes continue in the meantime. */
  raiseHead(headIndex: number, done: Done): void {
    if (this.#poison !== null) {
      done(this.#poison);
      return;
    }
    this.#preparation.status.write({ headIndex }, (error) => {
      if (error !== null && error.code !== "DT_LOG_NO_SPACE") {
        this.fail(error);
      }
      done(error);
    });
  }

  /** Completes the queued writes and stores the durable mark. */
  async drain(): Promise<void> {
    if (this.#isBusy || this.#queue.first !== null) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    }
    if (this.#poison === null) {
      await this.#preparation.status.leaveMark();
    }
  }

  #next(): void {
    while (!this.#isBusy) {
      const head = this.#queue.first;
      if (head === null) {
        this.#onIdle?.();
        return;
      }
      if (head.rejection !== null) {
        this.#queue.takeInto(1, this.#reports);
      } else if (this.#preparation.isNeeded(head)) {
        this.#isBusy = true;
        if (!this.#preparation.step(head, this.#onPrepared)) {
          this.#isBusy = false;
        }
      } else {
        this.#startFlush(head);
      }
    }
  }

  readonly #onPrepared = (error: LogError | null): void => {
    this.#isBusy = false;
    if (error === null) {
      this.#proceed();
    } else {
      this.#reject(error);
    }
  };

  #startFlush(head: QueuedWrite): void {
    const { writer, segments } = this.#context;
    this.#stage(writer.roomBytes, false);
    if (head.rejection !== null) {
      if (head.write.truncateFrom > 0) {
        // Its entries do not match the truncation point, so cancel the truncation.
        this.#preparation.withdrawCut();
      }
      return;
    }
    const isEmpty = writer.buffer.recordBytes === 0;
    if (!isEmpty || writer.isBeginning) {
      this.#isBusy = true;
      this.#flush();
    } else if (head.batchAt < head.write.batches.length) {
      const { last } = segments;
      // An empty segment is replaced, and its replacement inherits the base flag.
      const isBase = last.isEmpty && last.header.isBase;
      const { bytes } = head.rest ?? (head.write.batches[head.batchAt] as EntryBatch);
      const recordBytes = storedBytes(recordLength(bytes, 0));
      writer.begin(last.nextIndex, last.lastTerm, last.lastChain, isBase, recordBytes);
    } else {
      this.#stager.commit(this.#reports);
    }
  }

  #flush(): void {
    const { clock, onFlush, writer } = this.#context;
    if (onFlush !== null) {
      this.#flushStartMs = clock.nowMs();
    }
    writer.flush(this);
  }

  #stage(room: number, wholeWrites: boolean): void {
    const { target } = this.#writer;
    this.#stager.stage(target.nextIndex, target.lastChain, room, wholeWrites);
  }

  onFlushed(error: LogError | null): void {
    if (error === null) {
      const { clock, counters, onFlush, writer } = this.#context;
      counters.flushes++;
      counters.flushedBytes += writer.buffer.recordBytes;
      counters.writes += this.#stager.count;
      if (onFlush !== null) {
        callOnFlush(onFlush, clock.nowMs() - this.#flushStartMs, writer.buffer.recordBytes);
      }
      this.#stager.commit(this.#reports);
      // An idle log must not keep the memory of its last entries.
      writer.buffer.clear();
      this.#preparation.clearCut();
    } else if (error.code !== "DT_LOG_NO_SPACE") {
      this.#isBusy = false;
      this.fail(error);
      return;
    } else if (this.#tryLess()) {
      return;
    } else {
      this.#rejectForSpace(error);
    }
    this.#isTight = false;
    this.#isBusy = false;
    this.#proceed();
  }

  /** Retries with the writes that fit into allocated space. Returns false if there are none. */
  #tryLess(): boolean {
    const { writer } = this.#context;
    if (this.#isTight) {
      return false;
    }
    this.#isTight = true;
    this.#stage(writer.filledRoomBytes, true);
    if (writer.buffer.recordBytes === 0) {
      return false;
    }
    this.#flush();
    return true;
  }

  /** Rejects all queued writes. The stored part of a partially stored write is truncated. */
  #rejectForSpace(error: LogError): void {
    const head = this.#queue.first;
    const first = head?.write.batches[0];
    if (head !== null && first !== undefined && (head.batchAt > 0 || head.rest !== null)) {
      this.#preparation.cutFrom = first.firstIndex;
    }
    this.#writer.abandon();
    this.#rejectAll(error);
  }

  #rejectAll(error: LogError): void {
    this.#queue.rejectAll(error);
    this.#context.onFull();
  }

  /** Lack of space rejects the queued writes. Any other error poisons the log. */
  #reject(error: LogError): void {
    if (error.code === "DT_LOG_NO_SPACE") {
      this.#rejectAll(error);
      this.#proceed();
    } else {
      this.fail(error);
    }
  }

  #proceed(): void {
    this.#next();
    if (this.#writer.isShared) {
      // Let the other logs of this journal batch start their flushes first. Writes triggered by the
      // reports belong to the next batch.
      this.#reports.runSoon();
    } else {
      this.#reports.run();
    }
  }
}

/** An error in the application's callback must not fail the log. It is rethrown after the flush has been reported. */
function callOnFlush(
  onFlush: NonNullable<AppenderContext["onFlush"]>,
  durationMs: number,
  bytes: number,
): void {
  try {
    onFlush(durationMs, bytes);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
