import type { HardState } from "@dt/raft";
import type { StatusFile } from "../directory/status-file.ts";
import type { Status } from "../format/status-slot.ts";
import type { LogError } from "../log-error.ts";
import type { SegmentList } from "../segment/segment-list.ts";
import { writeFailure } from "./write-failure.ts";

/** The durable mark: all entries up to this index were acknowledged. Index 0 asserts nothing. */
export type Mark = Pick<Status, "markIndex" | "markChain">;

export const NO_MARK: Mark = { markIndex: 0, markChain: 0 };

export interface LogStatusContext {
  readonly status: StatusFile;
  readonly statusPath: string;
  readonly segments: SegmentList;
  readonly isSynced: boolean;
}

/** Updates the status file of an open log and maintains its durable mark. */
export class LogStatus {
  readonly #context: LogStatusContext;
  readonly #cut: { readonly cutFrom: number };

  constructor(context: LogStatusContext, cut: { readonly cutFrom: number }) {
    this.#context = context;
    this.#cut = cut;
  }

  get hardState(): HardState {
    return this.#context.status.status.hardState;
  }

  /** Whether the mark covers `index`. It must be cleared before that entry is truncated. */
  isMarked(index: number): boolean {
    return this.#context.status.status.markIndex >= index;
  }

  /** Returns the mark for the stored entries, or no mark if they could still be lost or truncated. */
  mark(): Mark {
    const { segments, isSynced } = this.#context;
    return isSynced && this.#cut.cutFrom === 0
      ? { markIndex: segments.nextIndex - 1, markChain: segments.last.lastChain }
      : NO_MARK;
  }

  /** Writes a change. Fails with DT_LOG_NO_SPACE or DT_LOG_POISONED. */
  write(change: Partial<Status>, done: (error: LogError | null) => void): void {
    const { status, statusPath } = this.#context;
    const merge = (before: Status): Status => ({ ...before, ...change });
    status.update(merge, (error) => {
      // Running out of space is safe: a torn slot has a second copy, and a complete slot holds what
      // the retry will write.
      done(error === null ? null : writeFailure(statusPath, "write", error));
    });
  }

  /** Stores the mark on close. A failure only means that the next open can detect less corruption. */
  async leaveMark(): Promise<void> {
    const mark = this.mark();
    if (mark.markIndex !== this.#context.status.status.markIndex) {
      await new Promise<void>((resolve) => {
        this.write(mark, () => resolve());
      });
    }
  }
}
