import type { JobHeaders } from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS, type GivenJob, type SettledJob } from "../../command/work.ts";
import type { OpenJob, WorkChange } from "../../partition/work-change.ts";
import { isRepetition } from "../../partition/seen-ids.ts";
import { newQueue, type WorkQueue } from "../../partition/work-queues.ts";

/** Some hundred kilobytes: an entry takes far more. */
const MAX_CHANGES = 20_000;

/** A queue as it will be when what some workers want is stored. */
export class WorkPlan {
  readonly nowMs: number;
  nextOffset: number;
  /** Those of the queue, as they are stored. */
  readonly open: WorkQueue["open"];
  readonly #queue: WorkQueue;
  readonly #jobs = new Map<number, OpenJob | null>();
  readonly #ids = new Map<string, number>();
  #openCount: number;
  #dueMs = Infinity;

  /** `tags` are those of a new queue. */
  constructor(
    known: WorkQueue | undefined,
    tags: readonly string[],
    startOffset: number,
    nowMs: number,
  ) {
    const queue = known ?? newQueue(tags);
    const { nextOffset, open } = queue;
    this.nowMs = nowMs;
    this.nextOffset = Math.max(nextOffset, startOffset);
    this.open = open;
    this.#queue = queue;
    this.#openCount = open.size;
  }

  get tags(): readonly string[] {
    return this.#queue.tags;
  }

  /** Messages that are not done, of those before `nextOffset`. */
  get openCount(): number {
    return this.#openCount;
  }

  /** What it changes is enough for one entry. */
  get isFull(): boolean {
    return this.#jobs.size + this.#ids.size > MAX_CHANGES;
  }

  /** None of the jobs that it changes is due before. */
  get dueMs(): number {
    return this.#dueMs;
  }

  readonly find = (offset: number): OpenJob | null => {
    const job = this.#jobs.get(offset);
    return job === undefined ? (this.open.get(offset) ?? null) : job;
  };

  set(offset: number, job: OpenJob | null): void {
    this.#openCount += Number(job !== null) - Number(this.find(offset) !== null);
    this.#jobs.set(offset, job);
    this.#dueMs = Math.min(this.#dueMs, job?.dueMs ?? Infinity);
  }

  /** Whether a message that was never looked at is to be given out now. */
  admit(offset: number, { timestampMs, dueMs, tag, idHash }: JobHeaders): boolean {
    if (this.tags.length > 0 && (tag === null || !this.tags.includes(tag))) {
      return false;
    }
    if (idHash !== null) {
      if (isRepetition(this.#ids.get(idHash) ?? this.#queue.ids.all.get(idHash), timestampMs)) {
        return false;
      }
      this.#ids.set(idHash, timestampMs);
    }
    if (dueMs > this.nowMs) {
      this.set(offset, { tries: 0, dueMs: Math.min(dueMs, this.nowMs + MAX_PAUSE_MS) });
      return false;
    }
    return true;
  }

  /** Nobody else gets it until then. */
  give(offset: number, leaseMs: number): GivenJob {
    const tries = (this.find(offset)?.tries ?? 0) + 1;
    this.set(offset, { tries, dueMs: this.nowMs + leaseMs });
    return { offset, tries };
  }

  /**
   * False when the message was given to somebody else meanwhile. One that is done stays so: its worker may say it twice, since
   * it has missed the answer.
   */
  settle({ offset, tries, pauseMs }: SettledJob): boolean {
    const job = this.find(offset);
    if (job === null) {
      return pauseMs === null && offset < this.nextOffset;
    }
    if (job.tries !== tries) {
      return false;
    }
    this.set(offset, pauseMs === null ? null : { tries, dueMs: this.nowMs + pauseMs });
    return true;
  }

  /** Null when nothing has changed. A new queue is always stored, so that retention keeps the jobs that arrive later. */
  change(queue: string): WorkChange | null {
    const { nextOffset } = this;
    const { tags, version, nextOffset: before } = this.#queue;
    return version > 0 && this.#jobs.size === 0 && nextOffset === before
      ? null
      : { queue, tags, version, nextOffset, jobs: this.#jobs, ids: this.#ids };
  }
}
