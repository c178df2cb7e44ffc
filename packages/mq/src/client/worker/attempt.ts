// Hot path: per message. Bench: apps/bench mq.
import { Job } from "./job.ts";
import type { WorkerPartition } from "./worker-partition.ts";

/** One delivery of a job to this worker. */
export class Attempt {
  readonly part: WorkerPartition;
  readonly offset: number;
  readonly job: Job;
  /** The end of the lease by `performance.now()`. It counts from the request, so the leader's lease ends no earlier. */
  expiresMs: number;
  /** Another worker may have the job. */
  isLost = false;

  constructor(part: WorkerPartition, offset: number, tries: number, expiresMs: number) {
    this.part = part;
    this.offset = offset;
    this.job = new Job(tries);
    this.expiresMs = expiresMs;
  }

  /** Extends the lease. This also succeeds after its end, unless the job was delivered again. */
  async renew(leaseMs: number): Promise<void> {
    const expiresMs = performance.now() + leaseMs;
    if (await this.part.settle({ offset: this.offset, tries: this.job.tries, pauseMs: leaseMs })) {
      this.expiresMs = Math.max(this.expiresMs, expiresMs);
    } else {
      this.lose();
    }
  }

  lose(): void {
    if (!this.isLost) {
      this.isLost = true;
      this.job.lose(new DOMException("the job's lease has expired", "AbortError"));
    }
  }
}
