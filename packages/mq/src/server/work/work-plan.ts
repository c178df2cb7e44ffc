import type { JobHeaders } from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS, type GivenJob, type SettledJob } from "../../command/work.ts";
import type { OpenJob, WorkChange } from "../../partition/work-change.ts";
import { isRepetition } from "../../partition/seen-ids.ts";
import { newQueue, type WorkQueue } from "../../partition/work-queues.ts";

/** A few hundred kilobytes, well below the size limit of an entry. */
const MAX_CHANGES = 20_000;

/** The pending changes to a queue, on top of its stored state. */
export class WorkPlan {
  readonly nowMs: number;
  nextOffset: number;
  /** The stored open jobs, without the pending changes. */
  readonly open: WorkQueue["open"];
  readonly #queue: WorkQueue;
  readonly #jobs = new Map<number, OpenJob | null>();
  readonly #ids = new Map<string, number>();
  #openCount: number;
  #dueMs = Infinity;

  /** `tags` applies only to a new queue. */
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

  /** The number of incomplete jobs before `nextOffset`. */
  get openCount(): number {
    return this.#openCount;
  }

  /** True when the changes fill one log entry. */
  get isFull(): boolean {
    return this.#jobs.size + this.#ids.size > MAX_CHANGES;
  }

  /** The earliest due time of the changed jobs. */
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

  /** Examines a new message and returns whether to deliver it now. */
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

  /** Leases a job for `leaseMs`. */
  give(offset: number, leaseMs: number): GivenJob {
    const tries = (this.find(offset)?.tries ?? 0) + 1;
    this.set(offset, { tries, dueMs: this.nowMs + leaseMs });
    return { offset, tries };
  }

  /**
   * Returns false if the job was redelivered in the meantime. Completing a job twice succeeds,
   * because a worker retries after a lost response.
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

  /**
   * Returns null if nothing changed. A new queue is always stored, so that retention keeps the jobs that arrive later.
   */
  change(queue: string): WorkChange | null {
    const { nextOffset } = this;
    const { tags, version, nextOffset: before } = this.#queue;
    return version > 0 && this.#jobs.size === 0 && nextOffset === before
      ? null
      : { queue, tags, version, nextOffset, jobs: this.#jobs, ids: this.#ids };
  }
}
