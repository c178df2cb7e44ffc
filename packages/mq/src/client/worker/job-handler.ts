import { AsyncLocalStorage } from "node:async_hooks";
import { backoffMs, messageOf } from "@dt/codec/internal";
import { JobHeader } from "../../batch/job-headers.ts";
import { MqError } from "../../errors.ts";
import type { Attempt } from "./attempt.ts";
import { attemptOptionsOf, type AttemptOptions } from "./attempt-options.ts";
import { reasonOf } from "./failure-reason.ts";
import { isTooLarge, stackOf, type DeadLetterSender } from "./dead-letter.ts";
import { toJson, UnrecoverableError, type Job } from "./job.ts";
import type { OutageRetry } from "../outage.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import type { WorkerPartition } from "./worker-partition.ts";
import { failedJobOf, type ResolvedWorkerOptions } from "./worker-options.ts";

/** Processes one message. The job is complete when the handler returns, and is retried if it throws. */
export type WorkHandler = (message: ReceivedMessage, job: Job) => Promise<void> | void;

/** A `WorkHandler` that may return the job's result. */
export type ResultHandler = (message: ReceivedMessage, job: Job) => unknown;

/** With the default delays, these attempts take about a week. */
const DEFAULT_TRIES = 180;
const DEFAULT_DEAD_LETTER_TRIES = 5;
const DEFAULT_STALLS = 4;
const MAX_RESULT_BYTES = 64 << 10;
const MAX_ERROR_LENGTH = 1000;
const KEEP_RESULT = Buffer.from(JobHeader.keepResult);

/** The attempt whose handler is the caller. */
export const handling: AsyncLocalStorage<Attempt> = new AsyncLocalStorage();

/** Calls the application's handler and decides whether to complete, retry or fail the job. */
export class JobHandler {
  readonly #handle: ResultHandler;
  readonly #options: ResolvedWorkerOptions;
  readonly #deadLetters: DeadLetterSender;
  readonly #retry: OutageRetry;
  /** The limit for a job without its own. */
  readonly #maxTries: number;

  constructor(
    handle: ResultHandler,
    options: ResolvedWorkerOptions,
    deadLetters: DeadLetterSender,
    retry: OutageRetry,
  ) {
    this.#handle = handle;
    this.#options = options;
    this.#deadLetters = deadLetters;
    this.#retry = retry;
    const defaultTries =
      options.deadLetterTopic === null ? DEFAULT_TRIES : DEFAULT_DEAD_LETTER_TRIES;
    this.#maxTries = options.maxTries ?? defaultTries;
  }

  /** Resolves with the delay before the next attempt, or null if the job is complete or has failed for good. */
  async handle(attempt: Attempt, message: ReceivedMessage): Promise<number | null> {
    const { job } = attempt;
    const { deadLetterTopic } = this.#options;
    const own = attemptOptionsOf(message);
    const { timeoutMs = this.#options.timeoutMs } = own;
    let maxTries = own.maxTries ?? this.#maxTries;
    let maxStalls = this.#options.maxStalls ?? (maxTries === 1 ? 0 : DEFAULT_STALLS);
    attempt.message = message;
    const mayEnd =
      attempt.expiries > maxStalls || (job.tries >= maxTries && own.maxTries === undefined);
    if (mayEnd && deadLetterTopic === null && !attempt.part.keepsFailed) {
      if (!(await this.#askPartition(attempt.part)) || attempt.isLost || attempt.isReleased) {
        attempt.isPostponed = true;
        return 0;
      }
      if (!attempt.part.keepsFailed) {
        // Giving up would lose the job, so only its sender may ask for that.
        maxTries = own.maxTries ?? Infinity;
        maxStalls = maxTries === Infinity ? Infinity : (this.#options.maxStalls ?? maxTries - 1);
      }
    }
    let reason: string;
    let failure: unknown;
    const exceedsStalls = attempt.expiries > maxStalls;
    let isFinal = job.tries >= maxTries || exceedsStalls;
    if (job.tries > maxTries || exceedsStalls) {
      // Earlier workers died while they held the job, or allowed more attempts.
      reason = await this.#lastReason(attempt, message);
    } else {
      try {
        let result = handling.run(attempt, this.#handle, message, job);
        if (result !== undefined) {
          result = await attempt.wait(result, timeoutMs);
        }
        job.throwIfAborted();
        if (job.pauseMs === null) {
          if (message.hasHeader(KEEP_RESULT)) {
            attempt.result = encodeResult(result);
          }
          return null;
        }
        if (job.isPostponed) {
          attempt.isPostponed = true;
          return job.pauseMs;
        }
        reason = "the handler requested a retry";
      } catch (error) {
        if (attempt.isCanceled) {
          return null;
        }
        if (attempt.isReleased) {
          attempt.isPostponed = true;
          return 0;
        }
        this.#options.onFailure(error, attempt, message);
        failure = error;
        reason = reasonOf(error);
        isFinal ||= error instanceof UnrecoverableError;
        if (attempt.isLost) {
          attempt.isStalled = true;
          return 0;
        }
      }
    }
    attempt.error = shorten(reason);
    // After a lost lease, the next delivery decides.
    if (isFinal && !attempt.isLost) {
      if (message.hasHeader(KEEP_RESULT)) {
        attempt.result = JSON.stringify({ error: attempt.error });
      }
      if (
        deadLetterTopic === null ||
        (await this.#forward(deadLetterTopic, attempt, message, reason, failure))
      ) {
        const cause = failure === undefined ? {} : { cause: failure };
        const error = new MqError({ code: "DT_MQ_JOB_FAILED", reason: attempt.error }, cause);
        await this.#options.onFailed(error, failedJobOf(attempt, message));
        return null;
      }
    }
    return job.pauseMs ?? (attempt.isReleased ? 0 : this.pauseAfter(job.tries, own));
  }

  /** Like `handle`, for a job whose batch cannot be read. It cannot be copied to a dead-letter topic either. */
  async failUnreadable(attempt: Attempt, error: Error): Promise<number | null> {
    const { job, part } = attempt;
    attempt.error = shorten(error.message);
    const isFinal =
      job.tries >= this.#maxTries && (await this.#askPartition(part)) && part.keepsFailed;
    return isFinal ? null : this.pauseAfter(job.tries);
  }

  pauseAfter(tries: number, own: AttemptOptions = {}): number {
    const { retryMs = this.#options.retryMs } = own;
    // The worker's limit does not shorten the delay that a job has asked for.
    const maxRetryMs = own.maxRetryMs ?? Math.max(this.#options.maxRetryMs, own.retryMs ?? 0);
    // At most 32 doublings, so that a `retryMs` of 0 is never multiplied by Infinity.
    return backoffMs(Math.min(tries, 33), retryMs, maxRetryMs);
  }

  /** Writes a dead letter. Resolves with whether the job has ended. One that is too large stays in its queue as failed. */
  async #forward(
    topic: string,
    attempt: Attempt,
    message: ReceivedMessage,
    reason: string,
    failure: unknown,
  ): Promise<boolean> {
    try {
      const stored = await this.#retry.run(async () =>
        (await attempt.reportFinal())
          ? this.#deadLetters.send(topic, attempt, message, reason, stackOf(failure))
          : null,
      );
      attempt.isDead = stored !== null;
      return attempt.isDead;
    } catch (error) {
      this.#options.onFailure(error, attempt, message);
      return (
        isTooLarge(error) && (await this.#askPartition(attempt.part)) && attempt.part.keepsFailed
      );
    }
  }

  /** Updates `keepsFailed` of a partition. Resolves with false if the worker was closed during an outage. */
  async #askPartition(part: WorkerPartition): Promise<boolean> {
    const asked = await this.#retry
      .run(() => part.probe())
      .catch((error: unknown) => void this.#options.onError(error));
    return asked !== null;
  }

  async #lastReason(attempt: Attempt, message: ReceivedMessage): Promise<string> {
    const reason = await this.#retry
      .run(() => attempt.part.lastError(attempt.offset))
      .catch((error: unknown) => this.#options.onFailure(error, attempt, message));
    return reason ?? "the lease expired without a response from the worker";
  }
}

/** The job is complete even if its result cannot be stored, because another attempt would repeat its effects. The sender gets the error. */
function encodeResult(value: unknown): string {
  try {
    const json = toJson("result", value, MAX_RESULT_BYTES);
    return json === undefined ? "{}" : `{"value":${json}}`;
  } catch (error) {
    return JSON.stringify({ error: shorten(messageOf(error)), isCompleted: true });
  }
}

function shorten(reason: string): string {
  return reason.slice(0, MAX_ERROR_LENGTH).toWellFormed();
}
