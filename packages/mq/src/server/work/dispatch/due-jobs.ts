/** The minimum interval between scans of a queue's open jobs, which can be numerous. */
const SCAN_MS = 5;
/** The interval grows with the number of jobs, so that scans take a fixed share of the time. */
const JOBS_PER_MS = 1000;

/** Finds the jobs of a queue that are due, or its ranges of delayed jobs. */
export class DueJobs<Job extends { readonly dueMs: number }> {
  readonly #matches: (job: Job, offset: number) => boolean;
  /** The jobs of the last scan that are due by `#horizonMs`, earliest last. */
  #found: number[] = [];
  #horizonMs = 0;
  /** The due time of the first of those. */
  #foundMs = 0;
  /** No other job is due before this time. */
  #otherMs = 0;

  /** Ignores the jobs for which `matches` returns false. */
  constructor(matches: (job: Job, offset: number) => boolean = () => true) {
    this.#matches = matches;
  }

  /** After `first`, no job is due before this time. */
  get nextMs(): number {
    return Math.min(this.#foundMs, this.#otherMs);
  }

  /** Call when another leader may have changed the queue. */
  reset(): void {
    this.#found = [];
    this.#otherMs = 0;
  }

  /** Call when due times have changed. `dueMs` is the earliest new one. */
  changed(dueMs: number): void {
    this.#otherMs = Math.min(this.#otherMs, dueMs);
  }

  /** Returns the first due job, or null. The same job is returned until its due time changes or it no longer matches. */
  first(
    open: ReadonlyMap<number, Job>,
    find: (offset: number) => Job | null,
    nowMs: number,
  ): number | null {
    for (;;) {
      const offset = this.#found.at(-1);
      const dueMs = offset === undefined ? Infinity : this.#dueMsOf(find(offset), offset);
      this.#foundMs = dueMs;
      if (offset !== undefined && dueMs <= nowMs) {
        return offset;
      }
      if (offset !== undefined && dueMs > this.#horizonMs) {
        // The job was rescheduled.
        this.changed(dueMs);
        this.#found.pop();
      } else if (nowMs < this.#otherMs) {
        return null;
      } else {
        this.#scan(open, nowMs);
      }
    }
  }

  #dueMsOf(job: Job | null, offset: number): number {
    return job !== null && this.#matches(job, offset) ? job.dueMs : Infinity;
  }

  #scan(open: ReadonlyMap<number, Job>, nowMs: number): void {
    const due: (readonly [offset: number, dueMs: number])[] = [];
    const horizonMs = nowMs + Math.max(SCAN_MS, Math.floor(open.size / JOBS_PER_MS));
    let otherMs = Infinity;
    for (const [offset, job] of open) {
      const dueMs = this.#dueMsOf(job, offset);
      if (dueMs <= horizonMs) {
        due.push([offset, dueMs]);
      } else if (dueMs < otherMs) {
        otherMs = dueMs;
      }
    }
    this.#found = due.toSorted(([x, a], [y, b]) => b - a || y - x).map(([offset]) => offset);
    this.#horizonMs = horizonMs;
    this.#otherMs = otherMs;
  }
}
