import { bisect } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import { offsetsOf } from "../../../partition/delayed-range.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";
import type { OffsetPage } from "../plan/unfinished-jobs.ts";
import type { JobMessage } from "../plan/work-plan.ts";

/** With more delayed jobs, the count stays an estimate. */
const MAX_JOBS = 250_000;
/** One request reads this many pages of the log. The next one continues. */
const MAX_PAGES = 20;
/** The due times are released after this long without a request. */
const KEPT_MS = 600_000;

/** Visits a page of the delayed jobs from an offset on. Resolves with the offset at which to continue, or null at the end. */
type Scan = (
  offset: number,
  visit: (offset: number, dueMs: number) => void,
) => Promise<number | null>;

/** The due times that only the log has: those of unread messages, and those in ranges. The leader reads each message once. */
export class DelayedJobs {
  static readonly #all = new WeakMap<WorkQueue, DelayedJobs>();
  readonly #queue: WorkQueue;
  readonly #dueMs = new Map<number, number>();
  readonly #release: NodeJS.Timeout;
  /** The messages that have a due time, ascending, whether or not they are jobs. Those that the queue has read may be missing. */
  readonly #timed: number[] = [];
  #endOffset = 0;
  /** The offset of the last message with an id or for a single queue. */
  #lastConditional = -1;

  private constructor(queue: WorkQueue) {
    this.#queue = queue;
    this.#release = setTimeout(() => DelayedJobs.#all.delete(queue), KEPT_MS).unref();
    DelayedJobs.#all.set(queue, this);
  }

  static find(queue: WorkQueue): DelayedJobs | undefined {
    return DelayedJobs.#all.get(queue);
  }

  static of(queue: WorkQueue): DelayedJobs {
    return DelayedJobs.find(queue) ?? new DelayedJobs(queue);
  }

  /** Returns up to `count` unread messages from `from` on that may be delayed. Null if `update` has not come that far. */
  page(from: number, count: number): OffsetPage | null {
    if (from >= this.#endOffset) {
      return null;
    }
    const at = this.#indexOf(from);
    const nextOffset = Math.min(this.#timed[at + count] ?? Infinity, this.#endOffset);
    return { offsets: Float64Array.from(this.#timed.slice(at, at + count)), nextOffset };
  }

  #indexOf(offset: number): number {
    return bisect(0, this.#timed.length, (at) => (this.#timed[at] ?? 0) < offset);
  }

  /** Reads the new messages. Resolves with whether all before `endOffset` are known. */
  async update(endOffset: number, scan: Scan): Promise<boolean> {
    this.#release.refresh();
    this.#timed.splice(0, this.#indexOf(this.#queue.nextOffset));
    for (let left = MAX_PAGES; left > 0 && this.#endOffset < endOffset; left--) {
      if (this.#dueMs.size >= MAX_JOBS) {
        break;
      }
      const from = this.#endOffset;
      const next = await scan(from, (offset, dueMs) => this.#dueMs.set(offset, dueMs)).catch(
        (error: unknown) => {
          if (error instanceof RaftError && error.code === "DT_RAFT_INCOMPLETE") {
            return from;
          }
          throw error;
        },
      );
      if (next === from) {
        // A damaged log must not hide the status.
        break;
      }
      this.#endOffset = Math.max(this.#endOffset, next ?? endOffset);
    }
    return this.#endOffset >= endOffset;
  }

  /** Call for each message that `update` reads. */
  see({ offset, headers }: JobMessage): void {
    if (headers.dueMs > 0 && offset > (this.#timed.at(-1) ?? -1)) {
      this.#timed.push(offset);
    }
    if (headers.idHash !== null || headers.deliverTo !== undefined) {
      this.#lastConditional = Math.max(this.#lastConditional, offset);
    }
  }

  /** Whether some unread messages may turn out to be no jobs of the queue. */
  maySkip(startOffset: number, endOffset: number): boolean {
    const { nextOffset, hasWorker, tags } = this.#queue;
    const last = hasWorker && tags.length > 0 ? endOffset - 1 : this.#lastConditional;
    return last >= Math.max(nextOffset, startOffset);
  }

  /** The number of unread jobs that are not due, less the number of jobs in ranges that are. */
  correction(startOffset: number, nowMs: number): number {
    const { nextOffset, canceled, ranges } = this.#queue;
    let count = 0;
    for (const [offset, dueMs] of this.#dueMs) {
      if (dueMs <= nowMs || offset < startOffset || canceled.has(offset)) {
        this.#dueMs.delete(offset);
      } else if (offset >= nextOffset) {
        count++;
      }
    }
    for (const range of ranges.values()) {
      if (range.dueMs <= nowMs) {
        count -= offsetsOf(range).filter(
          (offset) => offset < this.#endOffset && !this.#dueMs.has(offset),
        ).length;
      }
    }
    return count;
  }
}
