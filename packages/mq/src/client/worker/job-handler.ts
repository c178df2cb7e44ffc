import { AsyncLocalStorage } from "node:async_hooks";
import type { BytesInput } from "../../batch/batch-writer.ts";
import { JobHeader } from "../../batch/job-headers.ts";
import type { Delivery } from "../../delivery.ts";
import { MqError } from "../../errors.ts";
import type { Attempt } from "./attempt.ts";
import type { Job } from "./job.ts";
import type { OutageRetry } from "../outage.ts";
import { partitionOf } from "../producer/partitioner.ts";
import type { Producer } from "../producer/producer.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import type { TopicCache } from "../topic-cache.ts";
import type { WorkerPartition } from "./worker-partition.ts";
import type { ResolvedWorkerOptions } from "./worker-options.ts";

/** Processes one message. The job is complete when the handler returns, and is retried if it throws. */
export type WorkHandler = (message: ReceivedMessage, job: Job) => Promise<void> | void;

/** A dead letter is compressed only if it does not fit into a batch otherwise, like a job that was sent compressed. */
export interface DeadLetterProducers {
  readonly plain: Producer;
  readonly packed: Producer;
}

const MAX_RETRY_MS = 3_600_000;

/** The attempt whose handler is the caller. */
export const handling: AsyncLocalStorage<Attempt> = new AsyncLocalStorage();

/** Calls the application's handler and decides whether to complete, retry or dead-letter the message. */
export class JobHandler {
  readonly #handle: WorkHandler;
  readonly #options: ResolvedWorkerOptions;
  readonly #producers: DeadLetterProducers;
  readonly #topics: TopicCache;
  readonly #retry: OutageRetry;

  constructor(
    handle: WorkHandler,
    options: ResolvedWorkerOptions,
    producers: DeadLetterProducers,
    topics: TopicCache,
    retry: OutageRetry,
  ) {
    this.#handle = handle;
    this.#options = options;
    this.#producers = producers;
    this.#topics = topics;
    this.#retry = retry;
  }

  /** Resolves with the delay before the next attempt, or null if the job is complete. */
  async handle(attempt: Attempt, message: ReceivedMessage): Promise<number | null> {
    const { part, job } = attempt;
    const { deadLetterTopic, maxTries } = this.#options;
    const hasDeadLetterTopic = deadLetterTopic !== null;
    let reason = "the lease expired without a response from the worker";
    // More than `maxTries` attempts means that earlier workers died while they held the job.
    if (!hasDeadLetterTopic || job.tries <= maxTries) {
      try {
        await handling.run(attempt, this.#handle, message, job);
        job.throwIfAborted();
        if (job.pauseMs === null) {
          return null;
        }
        reason = "the handler requested a retry";
      } catch (error) {
        this.#options.onFailure(error, attempt);
        reason = error instanceof Error ? error.message : String(error);
      }
    }
    // After a lost lease, the next delivery decides.
    if (hasDeadLetterTopic && job.tries >= maxTries && !attempt.isLost) {
      try {
        const stored = await this.#retry.run(() =>
          this.#sendDeadLetter(deadLetterTopic, part, message, job, reason),
        );
        if (stored !== null) {
          return null;
        }
      } catch (error) {
        this.#options.onError(error);
      }
    }
    return job.pauseMs ?? this.pauseAfter(job.tries);
  }

  pauseAfter(tries: number): number {
    return Math.min(this.#options.retryMs * 2 ** (tries - 1), MAX_RETRY_MS);
  }

  async #sendDeadLetter(
    topic: string,
    { queue, groupId }: WorkerPartition,
    { key, value, headers, topic: from, partition, offset }: ReceivedMessage,
    { tries }: Job,
    reason: string,
  ): Promise<Delivery> {
    // The raft group distinguishes a topic from a deleted one of the same name.
    const id = `dead-letter/${from}/${partition}/${offset}/${groupId}/${queue}`;
    // A worker may die before it settles the job, which produces a second dead letter. Queues
    // deduplicate it by id, so both must go to the same partition.
    const { groupIds, maxBatchBytes } = await this.#topics.find(topic);
    const target = partitionOf(key ?? id, groupIds.length);
    const all: Record<string, BytesInput | null> = {
      ...headers,
      [JobHeader.id]: headers[JobHeader.id] ?? id,
      [JobHeader.deadLetterId]: id,
      "dead-letter-queue": queue,
      "dead-letter-from": `${from}/${partition}/${offset}`,
      "dead-letter-tries": String(tries),
      "dead-letter-reason": reason.toWellFormed().slice(0, 1000),
    };
    const letter = { key, value, headers: all, partition: target };
    const { plain, packed } = this.#producers;
    // A request above the rpc size limit would fail with another error.
    if ((key?.length ?? 0) + (value?.length ?? 0) > maxBatchBytes) {
      return packed.send(topic, letter);
    }
    return plain.send(topic, letter).catch((error: unknown) => {
      if (error instanceof MqError && error.code === "DT_MQ_BATCH_TOO_LARGE") {
        return packed.send(topic, letter);
      }
      throw error;
    });
  }
}
