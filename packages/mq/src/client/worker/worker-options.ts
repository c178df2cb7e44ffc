import { is } from "@dt/codec/internal";
import { MAX_PAUSE_MS, MAX_TAGS } from "../../command/work.ts";
import type { MqError } from "../../errors.ts";
import { resolveOptions, SHORT_STRING } from "../check-options.ts";
import type { UnreadableError } from "../consumer/read-messages.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import { warnOfOutage } from "../outage.ts";
import type { Attempt } from "./attempt.ts";
import { MAX_TIMER_MS } from "./attempt-options.ts";
import { reasonOf } from "./failure-reason.ts";

/** Options of `Worker.close`. */
export interface WorkerCloseOptions {
  /**
   * After this time, the running jobs are aborted and returned to the queue. They have not failed, and use
   * no attempt. The worker then waits at most one second for the cluster. Default:
   * no limit.
   */
  readonly timeoutMs?: number | undefined;
}

/** The job that an error belongs to. */
export interface FailedJob {
  readonly queue: string;
  /** The id that the job was sent with, or null. */
  readonly id: string | null;
  readonly message: ReceivedMessage;
  /** The number of the attempt, starting at 1. */
  readonly tries: number;
}

/** Options of `MqClient.worker`. */
export interface WorkerOptions {
  /**
   * A job is redelivered if its worker does not renew the lease for this long. Leases are renewed
   * automatically, so a handler may run longer. Default 30 000.
   */
  readonly leaseMs?: number;
  /** After this time, the worker aborts `job.signal` and fails the attempt without waiting for the handler. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /**
   * Delivers only messages whose `tag` header is in this list and skips the rest. All workers of a
   * queue must use the same tags. Default: none, which delivers all messages.
   */
  readonly tags?: readonly string[];
  /** The delay before a failed job is retried. It doubles with each attempt, up to `maxRetryMs`. Default 1000. */
  readonly retryMs?: number;
  /** The longest delay before a retry. Default one hour. */
  readonly maxRetryMs?: number;
  /**
   * The number of attempts after which a job has failed for good, unless it was sent with its own `maxTries`. Default: 180, which
   * take about a week with the default delays, or 5 with `deadLetterTopic`.
   */
  readonly maxTries?: number | undefined;
  /**
   * How often a job is redelivered after its lease has expired, as when its worker dies or the cluster is unavailable. These
   * deliveries use no attempt. One more expired lease fails the job. With 4 or more, a job that crashes its workers does not fail
   * the jobs beside it. Default: 4, or 0 for a job with one attempt, so that it never starts twice.
   */
  readonly maxStalls?: number | undefined;
  /**
   * The topic to which a job moves when it has failed for good. Default: none, so the job stays in its queue as `failed`.
   *
   * It must exist, and must not be one of the worker's topics.
   *
   * A dead letter that exceeds the topic's `maxBatchBytes` is sent compressed. If it is still too large,
   * the worker passes DT_MQ_BATCH_TOO_LARGE to `onError`, and the job stays in its queue as `failed`.
   *
   * Each queue in which the job fails writes its own dead letter. If a worker crashes at that moment, the dead letter
   * may be stored twice with the same `dead-letter-id`; work queues skip the second copy.
   */
  readonly deadLetterTopic?: string;
  /**
   * Called when a job fails, when the queue is full (DT_MQ_JOBS_FULL), and when a request fails because the cluster is unavailable.
   * An error thrown here ends the worker after its other jobs; the failed job stays in the queue. Default: a process warning, which
   * for an unavailable cluster appears at most once a minute.
   *
   * A callback that declares a second parameter receives the job with a job's error. `console.error` declares none, so it logs no job data.
   */
  readonly onError?: (error: unknown, job?: FailedJob) => void;
  /**
   * Called with DT_MQ_JOB_FAILED when a job has failed for good, before its queue records that. The `cause` is the handler's
   * error, if it threw one. A promise is awaited. An error here ends the worker, and the job is delivered again.
   * Default: a process warning, unless `onError` has received the cause.
   */
  readonly onFailed?: (error: MqError, job: FailedJob) => unknown;
  /**
   * Called with DT_MQ_CODEC for each job in a stored batch that cannot be read. If it returns, the job counts as complete.
   * Default: none, so the error goes to `onError` and the attempt fails. After the last one the job stays in its queue as `failed`,
   * and `onFailed` is not called.
   */
  readonly onUnreadable?: (error: UnreadableError) => void;
}

export type ResolvedWorkerOptions = Required<
  Omit<WorkerOptions, "deadLetterTopic" | "onUnreadable" | "timeoutMs" | "maxTries" | "maxStalls">
> & {
  /** Null if the default applies. */
  readonly maxTries: number | null;
  readonly maxStalls: number | null;
  readonly timeoutMs: number | null;
  readonly onUnreadable: ((error: UnreadableError) => void) | null;
  readonly deadLetterTopic: string | null;
  /** The user's `onError`, or a warning if there is none. */
  readonly onOutage: (error: unknown) => void;
  /** The user's `onError`, or a warning that names the job if there is none. */
  readonly onFailure: (error: unknown, attempt: Attempt, message: ReceivedMessage) => void;
};

const DEFAULTS: Omit<ResolvedWorkerOptions, "onOutage" | "onFailure"> = {
  leaseMs: 30_000,
  timeoutMs: null,
  tags: [],
  onUnreadable: null,
  retryMs: 1000,
  maxRetryMs: 3_600_000,
  maxTries: null,
  maxStalls: null,
  onFailed: warnOfFailedJob,
  deadLetterTopic: null,
  onError: (error) => process.emitWarning(String(error), "MqWarning"),
};

const RULES = {
  leaseMs: is.integer(100, MAX_PAUSE_MS),
  timeoutMs: is.nullable(is.integer(1, MAX_TIMER_MS)),
  retryMs: is.integer(0, MAX_PAUSE_MS),
  maxRetryMs: is.integer(0, MAX_PAUSE_MS),
  maxTries: is.nullable(is.integer(1, 1_000_000)),
  maxStalls: is.nullable(is.integer(0, 1_000_000)),
  tags: is.matching(
    `up to ${MAX_TAGS} strings of up to 249 characters`,
    (tags: unknown[]) => is.arrayOf(SHORT_STRING)(tags, "", []) && tags.length <= MAX_TAGS,
  ),
  onError: is.func,
  onFailed: is.func,
  onUnreadable: is.nullable(is.func),
};

const REMEDIES = {
  concurrency: "use worker.run(handler, { concurrency })",
  limiter: "use queue.configure({ rate })",
  lockDuration: "use leaseMs",
  attempts: "use maxTries",
  maxStalledCount: "use maxStalls",
  backoff: "use retryMs and maxRetryMs",
  removeOnComplete: "use queue.configure({ keepFinishedMs })",
  removeOnFail: "failed jobs expire with the topic's retention; use queue.remove or queue.drain",
  onDiscard: "use onFailed",
};

/** Throws DT_MQ_OPTIONS, listing every problem. */
export function resolveWorkerOptions(
  queue: string,
  topics: readonly string[],
  input: WorkerOptions,
): ResolvedWorkerOptions {
  const deadLetterTopic = is.nullable(
    is.matching(
      "a topic name outside the worker's topics",
      (topic) => typeof topic === "string" && !topics.includes(topic),
    ),
  );
  const options = resolveOptions(
    input,
    DEFAULTS,
    { ...RULES, deadLetterTopic },
    { queue, topics },
    REMEDIES,
  );
  const { onError } = input;
  return {
    ...options,
    tags: [...new Set(options.tags)],
    onOutage: onError ?? warnOfOutage,
    onFailure: onError === undefined ? warnOfFailure : withJob(onError),
  };
}

function withJob(onError: ResolvedWorkerOptions["onError"]): ResolvedWorkerOptions["onFailure"] {
  return (error, attempt, message) => {
    if (onError.length < 2) {
      onError(error);
    } else {
      onError(error, failedJobOf(attempt, message));
    }
  };
}

export function failedJobOf({ part, job }: Attempt, message: ReceivedMessage): FailedJob {
  return { queue: part.queue, id: job.id, message, tries: job.tries };
}

function warnOfFailedJob(error: MqError, { queue, message }: FailedJob): void {
  if (error.cause === undefined) {
    const position = `${message.topic}/${message.partition}/${message.offset}`;
    process.emitWarning(
      `job ${position} has failed for good in queue ${JSON.stringify(queue)}: ${error.message}`,
      "MqWarning",
    );
  }
}

function warnOfFailure(error: unknown, { part, offset, job }: Attempt): void {
  const position = `${part.topic}/${part.partition}/${offset}`;
  process.emitWarning(
    `attempt ${job.tries} of job ${position} failed in queue ${JSON.stringify(part.queue)}: ${reasonOf(error)}`,
    "MqWarning",
  );
}
