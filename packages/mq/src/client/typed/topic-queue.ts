import { isDate } from "node:util/types";
import { is } from "@dt/codec/internal";
import {
  JobHeader,
  PRIORITIES,
  UNIQUE_POLICIES,
  type JobPriority,
} from "../../batch/job-headers.ts";
import { MAX_OFFSETS } from "../../command/queue.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import type { Delivery } from "../../delivery.ts";
import { checker, MqError } from "../../errors.ts";
import { required } from "../../required.ts";
import type { Message } from "../producer/message.ts";
import type { JobInfo } from "../queue/job-info.ts";
import { JobQueue, type QueueOptions, type QueueParts } from "../queue/job-queue.ts";
import { Needs, QueueSender, sentJob, type SentJob } from "../queue/queue-sender.ts";
import type { JobOptions } from "../worker/as-job.ts";
import { ATTEMPT_RULES, type AttemptOptions } from "../worker/attempt-options.ts";
import type { Worker } from "../worker/worker.ts";
import type { WorkerOptions } from "../worker/worker-options.ts";
import { warnOnce } from "./ignored-options.ts";
import { TopicWorker } from "./readers.ts";
import type { TypedSender } from "./typed-sender.ts";
import type { ValueFormat } from "./value-format.ts";

/** Options of `TopicQueue.send`. `priority`, `unique` and `keepResult` require feature level 3, and create the queue. */
export interface QueueSendOptions extends Omit<Message, "value">, JobOptions, AttemptOptions {
  /** The time before which the job does not start, as a date or in milliseconds since the epoch. It replaces `delayMs`. */
  readonly runAt?: Date | number | undefined;
  /**
   * Default "normal". A job starts before the waiting jobs of a lower priority in its partition. Due
   * retries start first. The header is `dt-priority`.
   */
  readonly priority?: JobPriority | undefined;
  /**
   * Makes `id` unique while the job is unfinished, and free afterwards. If such a job exists, this one is
   * ignored or replaces it. A running job is never replaced. Jobs with one id must have the same `key`, or
   * none. For an ignored job, `send` returns the position of the existing one. A dead job frees its id, and
   * does not claim it again when it is retried. The header is `dt-unique`. Default: `id` deduplicates for
   * an hour.
   *
   * `debounce` is like `replace`, but adds the job if the existing one is running. It starts when that attempt
   * has ended, and replaces its retry. A dead version cannot be retried once a later one was sent. This requires
   * feature level 4.
   */
  readonly unique?: "ignore" | "replace" | "debounce" | undefined;
  /** Stores the job's result or failure for `result`. The header is `dt-keep-result`. Default false. */
  readonly keepResult?: boolean | undefined;
}

/** A job of a typed queue. */
export interface TypedJobInfo<T> extends JobInfo {
  /** Undefined if the codec or schema rejects the message. */
  readonly value: T | undefined;
}

/** What a queue uses of its topic. */
interface TopicParts<In, Out> {
  readonly format: ValueFormat<In, Out>;
  sender(): TypedSender;
  toMessage(job: Omit<Message, "value"> & JobOptions & { readonly value: In }): Message;
  worker(options: WorkerOptions): Worker;
}

const RULES = {
  priority: is.optional(is.oneOf(...PRIORITIES)),
  unique: is.optional(is.oneOf(...UNIQUE_POLICIES)),
  runAt: is.optional(
    is.matching(
      "a date or a time in milliseconds, at most 366 days ahead",
      (time: unknown) =>
        (isDate(time) || Number.isFinite(time)) && Number(time) <= Date.now() + MAX_PAUSE_MS,
    ),
  ),
  ...ATTEMPT_RULES,
  keepResult: is.optional(is.boolean),
};

/** A work queue of a typed topic. Handlers return a `Result`. Every queue of the topic receives the jobs that are sent here. */
export class TopicQueue<In, Out = In, Result = void> extends JobQueue<TypedJobInfo<Out>, Result> {
  readonly #topic: TopicParts<In, Out>;
  readonly #sender: QueueSender;
  readonly #workerOptions: WorkerOptions;

  constructor(parts: QueueParts, options: QueueOptions, topic: TopicParts<In, Out>) {
    super(parts, options, async (job) => ({
      ...job,
      // An invalid job must stay visible, so that it can be removed.
      value: await topic.format.decode(job.message).catch(() => undefined),
    }));
    const { deadLetterTopic } = options;
    this.#topic = topic;
    this.#sender = new QueueSender(parts.calls);
    this.#workerOptions = deadLetterTopic === undefined ? {} : { deadLetterTopic };
  }

  /** Sends a job, like `Topic.send`. For a unique job, it rejects with DT_RAFT_OUTCOME_UNKNOWN if it cannot tell the outcome. */
  async send(value: In, options: QueueSendOptions = {}): Promise<SentJob> {
    checker.check({ options }, { options: is.object });
    const [job] = await this.sendBatch([{ ...options, value }]);
    return required(job, "the sent job");
  }

  /** Sends many jobs, and resolves with one item for each. If one is invalid, none is sent. Rejects with DT_MQ_INCOMPLETE if only some are stored. */
  async sendBatch(
    jobs: readonly (QueueSendOptions & { readonly value: In })[],
  ): Promise<SentJob[]> {
    checker.check({ jobs }, { jobs: is.arrayOf(is.object) });
    const messages = jobs.map((job) => this.#toMessage(job));
    const needs = jobs.reduce<Needs>(
      (most, job) => Math.max(most, needsOf(job)) as Needs,
      Needs.nothing,
    );
    const uniques = jobs.map(({ unique }) => unique !== undefined);
    const sender = this.#topic.sender();
    const valid = this.#topic.format.check(messages);
    const ready =
      needs === Needs.nothing ? valid : Promise.all([valid, this.#sender.prepare(needs)]);
    const parts: Promise<Sent>[] = [];
    // The outcomes of one part are fetched before the notes of later parts can displace them.
    for (let at = 0; at === 0 || at < messages.length; at += MAX_OFFSETS) {
      const end = at + MAX_OFFSETS;
      parts.push(this.#sendPart(sender, ready, messages.slice(at, end), uniques.slice(at, end)));
    }
    const all = await Promise.all(parts);
    const results = all.flatMap(({ deliveries }) => deliveries);
    const failed = results.find((result) => result.status === "rejected");
    if (failed !== undefined) {
      const stored = results.flatMap((result) =>
        result.status === "fulfilled"
          ? { partition: result.value.partition, offset: result.value.offset, count: 1 }
          : [],
      );
      throw stored.length === 0
        ? failed.reason
        : new MqError({ code: "DT_MQ_INCOMPLETE", stored }, { cause: failed.reason });
    }
    return (await Promise.all(all.map(({ outcomes }) => outcomes))).flat();
  }

  async #sendPart(
    sender: TypedSender,
    ready: Promise<unknown> | null,
    messages: readonly Message[],
    uniques: readonly boolean[],
  ): Promise<Sent> {
    const count = uniques.filter(Boolean).length;
    const reserved = count === 0 ? null : this.#sender.reserve(count);
    const release = (): void => void reserved?.then(() => this.#sender.release(count));
    const deliveries = await sender
      .send(reserved === null ? ready : Promise.all([ready, reserved]), (producer) =>
        Promise.allSettled(messages.map((each) => producer.sendJob(this.topic, each))),
      )
      .catch((error: unknown) => {
        release();
        throw error;
      });
    const outcomes = Promise.all(
      deliveries.flatMap((result, at) => {
        if (result.status === "rejected") {
          return [];
        }
        return uniques[at] === true
          ? this.#sender.outcomeOf(result.value)
          : Promise.resolve(sentJob(result.value, "added"));
      }),
    );
    outcomes.then(release, release);
    return { deliveries, outcomes };
  }

  /** Creates a worker, like `Topic.worker`. It uses the handle's `deadLetterTopic` by default. */
  worker(options: WorkerOptions = {}): TopicWorker<Out, Result> {
    checker.check({ options }, { options: is.object });
    const worker = this.#topic.worker({ ...this.#workerOptions, ...options });
    return new TopicWorker(worker, this.#topic.format);
  }

  #toMessage(job: QueueSendOptions & { readonly value: In }): Message {
    const {
      priority,
      unique,
      keepResult,
      runAt,
      maxTries,
      retryMs,
      maxRetryMs,
      timeoutMs,
      ...fields
    } = job;
    const hasId = (job.id ?? null) !== null;
    const problems = [
      ...(unique !== undefined && !hasId ? ["unique: requires an id"] : []),
      ...(runAt !== undefined && (job.delayMs ?? null) !== null
        ? ["runAt: cannot be combined with delayMs"]
        : []),
    ];
    checker.check(job, RULES, problems);
    if (hasId && unique === undefined) {
      warnOnce(
        'a job with an id is skipped if the id was used within an hour, although send reports "added"; set unique to get the real outcome',
      );
    }
    const message = this.#topic.toMessage(fields);
    const headers = { ...message.headers };
    if (priority !== undefined) {
      headers[JobHeader.priority] = priority;
    }
    if (unique !== undefined) {
      headers[JobHeader.unique] = unique;
    }
    if (keepResult === true) {
      headers[JobHeader.keepResult] = "1";
    }
    if (runAt !== undefined) {
      headers[JobHeader.deliverAt] = String(Math.ceil(Number(runAt)));
    }
    if ((maxTries ?? retryMs ?? maxRetryMs ?? timeoutMs) !== undefined) {
      headers[JobHeader.attempts] = JSON.stringify({ maxTries, retryMs, maxRetryMs, timeoutMs });
    }
    return { ...message, headers };
  }
}

/** A part of a batch that the producer has finished. */
interface Sent {
  readonly deliveries: readonly PromiseSettledResult<Delivery>[];
  /** One for each stored message. */
  readonly outcomes: Promise<SentJob[]>;
}

function needsOf({ priority, unique, keepResult }: QueueSendOptions): Needs {
  if (unique === "debounce") {
    return Needs.debounce;
  }
  if ((priority ?? unique) !== undefined) {
    return Needs.index;
  }
  return keepResult === true ? Needs.control : Needs.nothing;
}
