// Hot path: per message. Bench: apps/bench mq.
import { is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import { MAX_TAKE, type GivenBytes, type GivenJob, type SettledJob } from "../../command/work.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import { resolveOptions } from "../check-options.ts";
import { Job } from "./job.ts";
import { JobHandler, type DeadLetterProducers, type WorkHandler } from "./job-handler.ts";
import { isOutage, OutageRetry } from "../outage.ts";
import { Producer } from "../producer/producer.ts";
import { resolveProducerOptions } from "../producer/producer-options.ts";
import type { TopicCache } from "../topic-cache.ts";
import { isGone } from "../to-mq-error.ts";
import { WorkerPartition } from "./worker-partition.ts";
import {
  resolveWorkerOptions,
  type ResolvedWorkerOptions,
  type WorkerOptions,
} from "./worker-options.ts";
import { isUnreadable, MessageReader, type UnreadableError } from "../consumer/read-messages.ts";
import type { MessageSource, ReceivedMessage } from "../consumer/received-message.ts";

/** The messages delivered to a worker. */
interface GivenMessages {
  readonly byOffset: ReadonlyMap<number, ReceivedMessage>;
  /** One error for each batch that could not be decoded. */
  readonly errors: readonly UnreadableError[];
}

/** A batch that cannot be decompressed does not affect the other batches. */
function readGiven(
  source: MessageSource,
  { jobs, bytes }: GivenBytes,
  codecs: BatchCodecs,
): GivenMessages {
  const wanted = new Set(jobs.map(({ offset }) => offset));
  const byOffset = new Map<number, ReceivedMessage>();
  const errors: UnreadableError[] = [];
  const reader = new MessageReader(source, bytes, 0, codecs);
  while (!reader.isDone) {
    try {
      for (const message of reader.next()) {
        if (wanted.has(message.offset)) {
          byOffset.set(message.offset, message);
        }
      }
    } catch (error) {
      if (!isUnreadable(error)) {
        throw error;
      }
      errors.push(error);
      reader.skip();
    }
  }
  return { byOffset, errors };
}

/** How often the worker checks for new partitions. */
const REFRESH_MS = 60_000;
/** The maximum delay of a timer. */
const MAX_TIMER_MS = 0x7fff_ffff;
const NOTHING: GivenBytes = { jobs: [], bytes: Buffer.alloc(0) };

interface Held {
  readonly part: WorkerPartition;
  readonly offset: number;
  readonly job: Job;
}

/**
 * A worker of a work queue. Each message is delivered to one free worker and redelivered until it is
 * complete. The partition tracks the leases, so no job is lost when a worker dies.
 */
export class Worker {
  readonly queue: string;
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #codecs: BatchCodecs;
  readonly #names: readonly string[];
  readonly #options: ResolvedWorkerOptions;
  readonly #parts = new Map<number, WorkerPartition>();
  readonly #held = new Set<Held>();
  /** Takes, handlers and settlements in progress. */
  readonly #tasks = new Set<Promise<void>>();
  readonly #closing = new AbortController();
  readonly #retry: OutageRetry;
  /** The number of free job slots. */
  #free = 0;
  /** Null until `run` is called. */
  #handler: JobHandler | null = null;
  #isDue = false;
  #error: Error | null = null;
  #stop: () => void = () => {};
  #running: Promise<void> | null = null;

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    codecs: BatchCodecs,
    queue: string,
    names: readonly string[],
    options: WorkerOptions,
  ) {
    this.queue = queue;
    this.#channel = channel;
    this.#topics = topics;
    this.#codecs = codecs;
    this.#names = names;
    this.#options = resolveWorkerOptions(queue, names, options);
    this.#retry = new OutageRetry(this.#options.onOutage, this.#closing.signal);
  }

  /**
   * Handles messages until the worker is closed, at most `concurrency` at a time, by default one. It reports an outage and
   * keeps retrying. Any other error rejects after the running jobs have ended.
   */
  async run(handle: WorkHandler, options: { readonly concurrency?: number } = {}): Promise<void> {
    const rules = { concurrency: is.integer(1, Infinity) };
    const { concurrency } = resolveOptions(options, { concurrency: 1 }, rules, { handler: handle });
    if (this.#running !== null || this.#closing.signal.aborted) {
      throw new MqError({ code: "DT_MQ_CLOSED" });
    }
    const producerWith = (compression: string): Producer =>
      new Producer(
        this.#channel,
        this.#topics,
        resolveProducerOptions({ compression }, this.#codecs),
      );
    const producers = {
      plain: producerWith("none"),
      packed: producerWith(this.#codecs.names.includes("zstd") ? "zstd" : "gzip"),
    };
    this.#handler = new JobHandler(handle, this.#options, producers, this.#topics, this.#retry);
    this.#free = concurrency;
    this.#running = this.#run(producers);
    await this.#running;
  }

  /** Stops taking jobs and resolves when the running ones have ended. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#stop();
    // Errors are reported to the caller of `run`.
    await this.#running?.catch(() => {});
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run({ plain, packed }: DeadLetterProducers): Promise<void> {
    const stopped = new Promise<void>((resolve) => (this.#stop = resolve));
    const renewMs = Math.min(Math.ceil(this.#options.leaseMs / 3), MAX_TIMER_MS);
    const renewTimer = setInterval(() => this.#renewLeases(), renewMs);
    const refreshTimer = setInterval(() => void this.#open().catch(() => {}), REFRESH_MS).unref();
    try {
      await this.#retry.runUntilClosed(() => this.#open());
      if (!this.#closing.signal.aborted) {
        await stopped;
      }
      while (this.#tasks.size > 0) {
        await Promise.all(this.#tasks);
      }
    } finally {
      this.#closing.abort();
      clearInterval(renewTimer);
      clearInterval(refreshTimer);
      await Promise.all([plain.close(), packed.close()]);
    }
    if (this.#error !== null) {
      throw this.#error;
    }
  }

  /** Discovers the current partitions. */
  async #open(): Promise<void> {
    this.#names.forEach((name) => this.#topics.forget(name));
    const { deadLetterTopic } = this.#options;
    const topics = await Promise.all(this.#names.map((name) => this.#topics.find(name)));
    if (deadLetterTopic !== null) {
      // Detect a missing dead-letter topic before the first message needs it.
      await this.#topics.find(deadLetterTopic);
    }
    for (const { name, groupIds } of topics) {
      for (const [at, id] of groupIds.entries()) {
        if (!this.#parts.has(id)) {
          this.#parts.set(id, new WorkerPartition(this.#channel, this.queue, name, at, id));
        }
      }
    }
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isDue) {
      this.#isDue = true;
      // Report the jobs that end in one turn together, then refill their slots.
      setImmediate(this.#turn);
    }
  }

  readonly #turn = (): void => {
    this.#isDue = false;
    this.#parts.forEach((part) => part.flush());
    if (this.#closing.signal.aborted) {
      return;
    }
    const ready = [...this.#parts.values()].filter(
      ({ isReady, unsent }) => isReady && unsent === 0,
    );
    for (const [at, part] of ready.entries()) {
      const count = Math.min(MAX_TAKE, Math.ceil(this.#free / (ready.length - at)));
      if (count > 0) {
        this.#start(this.#take(part, count));
      }
    }
  };

  #start(task: Promise<void>): void {
    const ended = task
      .catch((error: Error) => this.#fail(error))
      .then(() => void this.#tasks.delete(ended));
    this.#tasks.add(ended);
  }

  async #take(part: WorkerPartition, count: number): Promise<void> {
    part.isReady = false;
    this.#free -= count;
    let given = NOTHING;
    try {
      given = await part.take(count, this.#options.leaseMs, this.#options.tags);
      part.isFull = false;
    } catch (error) {
      if (isGone(error)) {
        this.#lose(part);
        return;
      }
      if (isOutage(error)) {
        // The wait that follows holds no job slot, so the other partitions continue.
        await this.#retry.backOff(error);
      } else if (!(error instanceof MqError && error.code === "DT_MQ_JOBS_FULL")) {
        throw error;
      } else if (!part.isFull) {
        part.isFull = true;
        this.#options.onError(error);
      }
    } finally {
      this.#free += count - given.jobs.length;
    }
    // Move the partition to the end of the round-robin order.
    this.#parts.delete(part.groupId);
    this.#parts.set(part.groupId, part);
    if (given.jobs.length === 0) {
      void this.#wait(part);
    } else {
      part.isReady = true;
      const messages = readGiven(part, given, this.#codecs);
      given.jobs.forEach((job) => this.#start(this.#process(part, job, messages)));
    }
    this.#schedule();
  }

  async #wait(part: WorkerPartition): Promise<void> {
    try {
      await this.#retry
        .run(() => part.wait(this.#closing.signal))
        .catch((error: unknown) => {
          // The next take detects the deleted partition too.
          if (!isGone(error)) {
            throw error;
          }
        });
      part.isReady = true;
      this.#schedule();
    } catch (error) {
      if (!this.#closing.signal.aborted) {
        this.#fail(error as Error);
      }
    }
  }

  /** The partition's topic was deleted. Unless it was recreated, the worker ends with DT_MQ_TOPIC_UNKNOWN. */
  #lose(part: WorkerPartition): void {
    this.#parts.delete(part.groupId);
    part.end();
    this.#start(this.#retry.runUntilClosed(() => this.#open()));
  }

  async #process(
    part: WorkerPartition,
    { offset, tries }: GivenJob,
    given: GivenMessages,
  ): Promise<void> {
    const message = given.byOffset.get(offset);
    const held = { part, offset, job: new Job(tries) };
    this.#held.add(held);
    const handler = this.#handler as JobHandler;
    let pauseMs: number | null = null;
    if (message !== undefined) {
      pauseMs = await handler.handle(part, message, held.job);
    } else {
      const { onUnreadable, onError } = this.#options;
      const error = given.errors.find(
        ({ fault }) => fault.offset <= offset && offset < fault.nextOffset,
      );
      if (error !== undefined && onUnreadable !== null) {
        onUnreadable(error);
      } else {
        onError(error ?? new MqError({ code: "DT_MQ_BAD_REPLY" }));
        pauseMs = handler.pauseAfter(tries);
      }
    }
    this.#held.delete(held);
    this.#free++;
    this.#schedule();
    const outcome = { offset, tries, pauseMs };
    try {
      await part.settle(outcome);
    } catch (error) {
      await this.#settleAgain(part, outcome, error);
    }
  }

  /** A worker that is closed during an outage gives up. The job is then redelivered after its lease. */
  async #settleAgain(part: WorkerPartition, outcome: SettledJob, error: unknown): Promise<void> {
    part.unsent++;
    try {
      await this.#retry.backOff(error);
      if (!this.#closing.signal.aborted) {
        await this.#retry.run(() => {
          this.#schedule();
          return part.settle(outcome);
        });
      }
    } finally {
      part.unsent--;
      this.#schedule();
    }
  }

  /** Renews the leases of the running jobs. */
  #renewLeases(): void {
    const { leaseMs } = this.#options;
    for (const { part, offset, job } of this.#held) {
      part.settle({ offset, tries: job.tries, pauseMs: leaseMs }).then(
        (isOwn) => (isOwn ? undefined : job.lose()),
        // The next interval renews the lease again. Errors other than an outage surface in the next take.
        (error: unknown) => (isOutage(error) ? this.#start(this.#retry.backOff(error)) : undefined),
      );
    }
    this.#schedule();
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#closing.abort();
    this.#stop();
  }
}
