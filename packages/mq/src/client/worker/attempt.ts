// Hot path: per message. Bench: apps/bench mq.
import { JobHeader } from "../../batch/job-headers.ts";
import type { GivenJob } from "../../command/work.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import { Job } from "./job.ts";
import type { WorkerPartition } from "./worker-partition.ts";

/** What an attempt asks of its worker. */
export interface AttemptOwner {
  report(attempt: Attempt, progress: string): Promise<void>;
  /** Unlike `report`, it rejects during an outage. */
  reportFinal(attempt: Attempt): Promise<boolean>;
}

/** One delivery of a job to this worker. */
export class Attempt {
  readonly part: WorkerPartition;
  readonly offset: number;
  /** The number of deliveries, which identifies the lease. */
  readonly tries: number;
  /** The number of earlier deliveries whose lease has expired. */
  readonly expiries: number;
  readonly job: Job;
  /** The end of the lease by `performance.now()`. It counts from the request, so the leader's lease ends no earlier. */
  expiresMs: number;
  /** Another worker may have the job. */
  isLost = false;
  isCanceled = false;
  /** Null until the handler starts. */
  message: ReceivedMessage | null = null;
  /** The deadline of `close` has ended the attempt. */
  isReleased = false;
  /** The job returns to the queue without having failed. */
  isPostponed = false;
  /** The outcome is a renewal for 0 ms, so that the leader counts an expired lease and no failure. */
  isStalled = false;
  /** The job was moved to the dead-letter topic. */
  isDead = false;
  /** The texts of the outcome: see `SettledJob`. */
  error: string | undefined = undefined;
  result: string | undefined = undefined;
  readonly #owner: AttemptOwner;
  #reject: ((reason: Error) => void) | null = null;

  constructor(
    part: WorkerPartition,
    { offset, tries, postponed = 0, expiries = 0 }: GivenJob,
    expiresMs: number,
    owner: AttemptOwner,
  ) {
    this.part = part;
    this.offset = offset;
    this.tries = tries;
    this.expiries = expiries;
    this.job = new Job(tries - postponed, this);
    this.expiresMs = expiresMs;
    this.#owner = owner;
  }

  get id(): string | null {
    return this.message?.headers[JobHeader.id]?.toString() ?? null;
  }

  report(progress: string): Promise<void> {
    return this.#owner.report(this, progress);
  }

  /** Tells the leader that `error` is the job's last, after which it cannot be canceled. Resolves with false if it is too late. */
  async reportFinal(): Promise<boolean> {
    // The leader decides. This worker's own timer may end the lease while the renewal is in flight.
    return (await this.#owner.reportFinal(this)) && !this.isCanceled;
  }

  cancel(): void {
    this.isCanceled = true;
    this.isLost = true;
    this.job.lose(new DOMException("the job was canceled", "AbortError"));
  }

  /** Extends the lease. This also succeeds after its end, unless the job was delivered again. */
  async renew(leaseMs: number, progress?: string, error?: string): Promise<boolean> {
    const expiresMs = performance.now() + leaseMs;
    const { offset, tries } = this;
    if (
      await this.part.settle({ offset, tries, pauseMs: leaseMs, kind: "renewal", progress, error })
    ) {
      this.expiresMs = Math.max(this.expiresMs, expiresMs);
      return true;
    }
    this.lose();
    return false;
  }

  /** Waits for the handler's result. Rejects early after `timeoutMs` or `release`, because a handler may ignore its signal. */
  wait(result: unknown, timeoutMs: number | null): Promise<unknown> {
    const ended = new Promise((resolve, reject) => {
      this.#reject = reject;
      Promise.resolve(result).then(resolve, reject);
    });
    if (timeoutMs === null) {
      return ended;
    }
    const timer = setTimeout(() => {
      this.#abort(new DOMException(`the job timed out after ${timeoutMs} ms`, "TimeoutError"));
    }, timeoutMs);
    return ended.finally(() => clearTimeout(timer));
  }

  release(): void {
    this.isReleased = true;
    this.#abort(new DOMException("the worker was closed before the job ended", "AbortError"));
  }

  #abort(reason: Error): void {
    this.#reject?.(reason);
    this.job.lose(reason);
  }

  lose(): void {
    if (!this.isLost) {
      this.isLost = true;
      this.job.lose(new DOMException("the job's lease has expired", "AbortError"));
    }
  }
}
