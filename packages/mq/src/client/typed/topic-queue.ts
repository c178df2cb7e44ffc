import { is } from "@dt/codec/internal";
import { JobHeader, PRIORITIES, type JobPriority } from "../../batch/job-headers.ts";
import type { Delivery } from "../../delivery.ts";
import { checker, MqError } from "../../errors.ts";
import type { Message } from "../producer/message.ts";
import type { Producer } from "../producer/producer.ts";
import type { JobInfo } from "../queue/job-info.ts";
import { JobQueue, type QueueOptions, type QueueParts } from "../queue/job-queue.ts";
import { QueueSender, type SentJob } from "../queue/queue-sender.ts";
import type { JobOptions } from "../worker/as-job.ts";
import type { Worker } from "../worker/worker.ts";
import type { WorkerOptions } from "../worker/worker-options.ts";
import { TopicWorker } from "./readers.ts";
import type { TypedSender } from "./typed-sender.ts";
import type { ValueFormat } from "./value-format.ts";

/** Options of `TopicQueue.send`. The three that `Topic.send` lacks require feature level 3, and create the queue. */
export interface QueueSendOptions extends Omit<Message, "value">, JobOptions {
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
   */
  readonly unique?: "ignore" | "replace" | undefined;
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
  unique: is.optional(is.oneOf("ignore", "replace")),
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
    return job as SentJob;
  }

  /** Sends many jobs, and resolves with one item for each. If one is invalid, none is sent. Rejects with DT_MQ_INCOMPLETE if only some are stored. */
  async sendBatch(
    jobs: readonly (QueueSendOptions & { readonly value: In })[],
  ): Promise<SentJob[]> {
    checker.check({ jobs }, { jobs: is.arrayOf(is.object) });
    const messages = jobs.map((job) => this.#toMessage(job));
    const isIndexed = jobs.some(({ priority, unique }) => (priority ?? unique) !== undefined);
    const uniques = jobs.map(({ unique }) => unique !== undefined);
    const sender = this.#topic.sender();
    const valid = this.#topic.format.check(messages);
    const ready =
      isIndexed || jobs.some(({ keepResult }) => keepResult === true)
        ? Promise.all([valid, this.#sender.prepare(isIndexed)])
        : valid;
    const stored = await sender.send(ready, (producer) => sendAll(producer, this.topic, messages));
    return Promise.all(
      stored.map(async (delivery, at): Promise<SentJob> =>
        uniques[at] === true ? this.#sender.outcomeOf(delivery) : { ...delivery, outcome: "added" },
      ),
    );
  }

  /** Creates a worker, like `Topic.worker`. It uses the handle's `deadLetterTopic` by default. */
  worker(options: WorkerOptions = {}): TopicWorker<Out, Result> {
    checker.check({ options }, { options: is.object });
    const worker = this.#topic.worker({ ...this.#workerOptions, ...options });
    return new TopicWorker(worker, this.#topic.format);
  }

  #toMessage(job: QueueSendOptions & { readonly value: In }): Message {
    const { priority, unique, keepResult, ...fields } = job;
    const problems =
      unique !== undefined && (job.id ?? null) === null ? ["unique: requires an id"] : [];
    checker.check(job, RULES, problems);
    const message = this.#topic.toMessage(fields);
    // The message is a copy with headers of its own.
    const headers = message.headers as Record<string, string>;
    if (priority !== undefined) {
      headers[JobHeader.priority] = priority;
    }
    if (unique !== undefined) {
      headers[JobHeader.unique] = unique;
    }
    if (keepResult === true) {
      headers[JobHeader.keepResult] = "1";
    }
    return message;
  }
}

/** Unlike `Producer.sendBatch`, this returns the position of each message. */
async function sendAll(
  producer: Producer,
  topic: string,
  messages: readonly Message[],
): Promise<Delivery[]> {
  const results = await Promise.allSettled(messages.map((each) => producer.send(topic, each)));
  const stored = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  const failed = results.find((result) => result.status === "rejected");
  if (failed === undefined) {
    return stored;
  }
  const runs = stored.map((delivery) => ({ ...delivery, count: 1 }));
  throw stored.length === 0
    ? failed.reason
    : new MqError({ code: "DT_MQ_INCOMPLETE", stored: runs }, { cause: failed.reason });
}
