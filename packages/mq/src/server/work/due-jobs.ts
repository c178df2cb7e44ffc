/** The minimum interval between scans of a queue's open jobs, which can be numerous. */
const SCAN_MS = 5;
/** The interval grows with the number of jobs, so that scans take a fixed share of the time. */
const JOBS_PER_MS = 1000;

/** Finds the jobs of a queue that are due, or its ranges of delayed jobs. */
export class DueJobs<Job extends { readonly dueMs: number }> {
  readonly #matches: (job: Job) => boolean;
  /** The due jobs of the last scan, most overdue last. */
  #found: number[] = [];
  #nextMs = 0;

  /** Ignores the jobs for which `matches` returns false. */
  constructor(matches: (job: Job) => boolean = () => true) {
    this.#matches = matches;
  }

  /** No job is due before this time. */
  get nextMs(): number {
    return this.#found.length > 0 ? 0 : this.#nextMs;
  }

  /** Call when another leader may have changed the queue. */
  reset(): void {
    this.#found = [];
    this.#nextMs = 0;
  }

  /** Call when due times have changed. `dueMs` is the earliest new one. */
  changed(dueMs: number): void {
    this.#nextMs = Math.min(this.#nextMs, dueMs);
  }

  /** Returns the first due job, or null. The same job is returned until its due time changes. */
  first(
    open: ReadonlyMap<number, Job>,
    find: (offset: number) => Job | null,
    nowMs: number,
  ): number | null {
    for (;;) {
      const offset = this.#found.at(-1);
      if (offset === undefined) {
        if (nowMs < this.#nextMs) {
          return null;
        }
        this.#scan(open, nowMs);
      } else {
        const dueMs = this.#dueMsOf(find(offset));
        if (dueMs <= nowMs) {
          return offset;
        }
        // The job was rescheduled, or the clock was set back.
        this.#nextMs = Math.min(this.#nextMs, dueMs);
        this.#found.pop();
      }
    }
  }

  #dueMsOf(job: Job | null): number {
    return job !== null && this.#matches(job) ? job.dueMs : Infinity;
  }

  #scan(open: ReadonlyMap<number, Job>, nowMs: number): void {
    const due: (readonly [offset: number, dueMs: number])[] = [];
    let nextMs = Infinity;
    for (const [offset, job] of open) {
      const dueMs = this.#dueMsOf(job);
      if (dueMs <= nowMs) {
        due.push([offset, dueMs]);
      } else if (dueMs < nextMs) {
        nextMs = dueMs;
      }
    }
    this.#found = due.toSorted(([x, a], [y, b]) => b - a || y - x).map(([offset]) => offset);
    this.#nextMs = Math.max(nextMs, nowMs + Math.max(SCAN_MS, Math.floor(open.size / JOBS_PER_MS)));
  }
}
