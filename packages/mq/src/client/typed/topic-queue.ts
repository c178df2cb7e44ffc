import { is } from "@dt/codec/internal";
import { JobHeader } from "../../batch/job-headers.ts";
import { MAX_OFFSETS } from "../../command/queue.ts";
import type { Delivery, StoredJob } from "../../delivery.ts";
import { checker, MqError } from "../../errors.ts";
import { required } from "../../required.ts";
import type { AsJson } from "../json-value.ts";
import type { Message } from "../producer/message.ts";
import type { JobInfo } from "../queue/job-info.ts";
import {
  JOB_RULES,
  needsOf,
  withJobOptions,
  withoutJobOptions,
  type QueueJobOptions,
} from "../queue/job-options.ts";
import { JobQueue, type QueueOptions, type QueueParts } from "../queue/job-queue.ts";
import { Needs, sentJob, type QueueSender, type SentJob } from "../queue/queue-sender.ts";
import type { JobOptions } from "../worker/as-job.ts";
import type { Worker } from "../worker/worker.ts";
import type { WorkerOptions } from "../worker/worker-options.ts";
import { TopicWorker } from "./readers.ts";
import type { TypedSender } from "./typed-sender.ts";
import type { ValueFormat } from "./value-format.ts";

/** Options of `TopicQueue.send`. */
export interface QueueSendOptions extends Omit<Message, "value">, JobOptions, QueueJobOptions {}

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

/** A work queue of a typed topic. Handlers return a `Result`. Every queue of the topic receives the jobs that are sent here. */
export class TopicQueue<In, Out = In, Result = void> extends JobQueue<
  TypedJobInfo<Out>,
  AsJson<Result>
> {
  readonly #topic: TopicParts<In, Out>;
  readonly #queueSender: () => QueueSender;
  readonly #workerOptions: WorkerOptions;

  constructor(parts: QueueParts, options: QueueOptions, topic: TopicParts<In, Out>) {
    super(parts, options, async (job) => ({
      ...job,
      // An invalid job must stay visible, so that it can be removed.
      value: await topic.format.decode(job.message).catch(() => undefined),
    }));
    const { deadLetterTopic } = options;
    this.#topic = topic;
    this.#queueSender = () => parts.sender();
    this.#workerOptions = deadLetterTopic === undefined ? {} : { deadLetterTopic };
  }

  /**
   * Sends a job, like `Topic.send`. It creates the queue, so that the job waits for the first worker.
   * It rejects with DT_RAFT_OUTCOME_UNKNOWN if the job is stored, but its partition does not tell the outcome.
   */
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
      messages.some(hasId) ? Needs.ids : Needs.queue,
    );
    const queue = this.#queueSender();
    const sender = this.#topic.sender();
    const valid = this.#topic.format.check(messages);
    const ready = Promise.all([valid, queue.prepare(needs)]);
    const parts: Promise<Sent>[] = [];
    // The outcomes of one part are fetched before the notes of later parts can displace them.
    for (let at = 0; at === 0 || at < messages.length; at += MAX_OFFSETS) {
      parts.push(this.#sendPart(sender, queue, ready, messages.slice(at, at + MAX_OFFSETS)));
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
    queue: QueueSender,
    ready: Promise<unknown>,
    messages: readonly Message[],
  ): Promise<Sent> {
    const count = messages.filter(hasId).length;
    const reserved = count === 0 ? null : queue.reserve(count);
    const release = (): void => void reserved?.then(() => queue.release(count));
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
        const message = required(messages[at], "the message of a delivery");
        const late = queue.confirm(result.value, hasId(message) ? Needs.ids : Needs.queue);
        return late === null
          ? outcomeOf(queue, message, result.value)
          : late.then(() => outcomeOf(queue, message, result.value));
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
    const problems: string[] = [];
    if ((job.runAt ?? null) !== null && (job.delayMs ?? null) !== null) {
      problems.push("runAt: cannot be combined with delayMs");
    }
    if ((job.unique ?? null) !== null && (job.id ?? null) === null) {
      problems.push("unique: requires an id");
    }
    checker.check(job, JOB_RULES, problems);
    return withJobOptions(this.#topic.toMessage(withoutJobOptions(job)), job);
  }
}

/** A part of a batch that the producer has finished. */
interface Sent {
  readonly deliveries: readonly PromiseSettledResult<Delivery>[];
  /** One for each stored message. */
  readonly outcomes: Promise<SentJob[]>;
}

function outcomeOf(queue: QueueSender, message: Message, job: StoredJob): Promise<SentJob> {
  if (!queue.accepts(message.headers?.[JobHeader.tag])) {
    return Promise.resolve(sentJob(job, "ignored"));
  }
  return hasId(message) ? queue.outcomeOf(job) : Promise.resolve(sentJob(job, "added"));
}

function hasId({ headers }: Message): boolean {
  return (headers?.[JobHeader.id] ?? null) !== null;
}
