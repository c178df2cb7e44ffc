import type { LogBase } from "@dt/raft";
import type { Status } from "../format/status-slot.ts";
import { isOutOfFiles, LogError } from "../log-error.ts";
import type { LogReader } from "../read/log-reader.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment-list.ts";
import { LogStatus, type LogStatusContext, NO_MARK } from "./log-status.ts";
import { noSpace } from "./write-failure.ts";
import type { SegmentWriter } from "./segment-writer.ts";
import type { QueuedWrite } from "./write-queue.ts";

/** Called when a step is durable or has failed. */
export type Prepared = (error: LogError | null) => void;

export interface PreparationContext extends LogStatusContext {
  readonly reader: LogReader;
  readonly writer: SegmentWriter;
}

/**
 * Runs the steps that precede the flush of a write's entries: storing term and vote, resetting the log and truncating it.
 * A truncation takes effect when the next flush installs a new segment at the truncation point. The entries remain until
 * then, and synced data is never overwritten.
 */
export class WritePreparation {
  readonly status: LogStatus;
  /** The first index of the pending truncation, or 0. */
  cutFrom = 0;
  /** The value of `cutFrom` before the write at the head of the queue. */
  #cutBefore = 0;
  readonly #segments: SegmentList;
  readonly #reader: LogReader;
  readonly #writer: SegmentWriter;

  constructor(context: PreparationContext) {
    this.#segments = context.segments;
    this.#reader = context.reader;
    this.#writer = context.writer;
    this.status = new LogStatus(context, this);
  }

  /** Cancels the truncation that the write at the head of the queue has requested. */
  withdrawCut(): void {
    this.cutFrom = this.#cutBefore;
    this.#writer.abandon();
  }

  /** Called when the log has been truncated or reset. */
  clearCut(): void {
    this.cutFrom = 0;
    this.#cutBefore = 0;
  }

  /** Whether the write at the head of the queue needs another step. */
  isNeeded(head: QueuedWrite): boolean {
    return (
      head.needsHardState ||
      head.needsReset ||
      head.needsTruncation ||
      (this.cutFrom > 0 && !this.#writer.isBeginning)
    );
  }

  /**
   * Starts the next step, which may reject the write. Returns false if it completed synchronously,
   * in which case `prepared` is not called.
   */
  step(head: QueuedWrite, prepared: Prepared): boolean {
    if (head.needsHardState) {
      this.#writeHardState(head, prepared);
      return true;
    }
    if (head.needsReset) {
      this.#reset(head, head.write.reset as LogBase, prepared);
      return true;
    }
    return head.needsTruncation ? this.#truncate(head, prepared) : this.#beginAtCut(prepared);
  }

  #writeHardState(head: QueuedWrite, prepared: Prepared): void {
    const hardState = head.write.hardState ?? this.status.hardState;
    this.#writeStatus({ hardState, ...this.status.mark() }, prepared, () => {
      head.needsHardState = false;
    });
  }

  /**
   * Starts a base segment, which supersedes all earlier ones, and then updates the status. Until
   * then, the base flag marks the start of the log.
   */
  #reset(head: QueuedWrite, base: LogBase, prepared: Prepared): void {
    if (this.status.isMarked(1)) {
      this.#unmark(prepared);
      return;
    }
    this.clearCut();
    this.#writer.begin(base.index + 1, base.term, base.chain, true);
    this.#writer.buffer.clear();
    const onFlushed = (error: LogError | null): void => {
      if (error !== null) {
        this.#writer.abandon();
        prepared(error);
        return;
      }
      this.#writeStatus({ headIndex: base.index + 1 }, prepared, () => {
        head.needsReset = false;
      });
    };
    this.#writer.flush({ onFlushed });
  }

  #truncate(head: QueuedWrite, prepared: Prepared): boolean {
    const from = head.write.truncateFrom;
    const nextIndex = this.cutFrom > 0 ? this.cutFrom : this.#segments.nextIndex;
    if (from > nextIndex || from < this.#segments.firstIndex) {
      head.rejection = new LogError({ code: "DT_LOG_GAP", expectedIndex: nextIndex, index: from });
      return false;
    }
    if (this.status.isMarked(from)) {
      this.#unmark(prepared);
      return true;
    }
    head.needsTruncation = false;
    this.#cutBefore = this.cutFrom;
    if (from < nextIndex) {
      this.cutFrom = from;
      this.#writer.abandon();
    }
    return false;
  }

  /** Makes the next flush start a segment at the truncation point. That may require reading the preceding entry. */
  #beginAtCut(prepared: Prepared): boolean {
    const from = this.cutFrom;
    const first = (this.#segments.all[0] as Segment).header;
    if (from === first.firstIndex) {
      this.#writer.begin(from, first.prevTerm, first.prevChain, first.isBase);
      return false;
    }
    this.#reader
      .termAndChain(from - 1)
      .then(({ term, chain }) => this.#writer.begin(from, term, chain))
      .then(
        () => prepared(null),
        // Nothing was written yet, so the write can be retried when file descriptors are available.
        (error: LogError) =>
          prepared(isOutOfFiles(error.cause) ? noSpace(this.#segments.last.path, error) : error),
      );
    return true;
  }

  /** The mark must be cleared before the entries that it covers are removed. */
  #unmark(prepared: Prepared): void {
    this.status.write(NO_MARK, prepared);
  }

  #writeStatus(change: Partial<Status>, prepared: Prepared, then: () => void): void {
    this.status.write(change, (error) => {
      if (error === null) {
        then();
      }
      prepared(error);
    });
  }
}
