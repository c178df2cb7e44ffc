// Hot path: per message. Bench: apps/bench mq.
import { setImmediate as nextTurn } from "node:timers/promises";
import { is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import { MqCommand } from "../../command/numbers.ts";
import { MAX_TAKE, type GivenBytes, type SettledJob } from "../../command/work.ts";
import { MqError } from "../../errors.ts";
import { required } from "../../required.ts";
import type { MqChannel } from "../channel.ts";
import { resolveOptions } from "../check-options.ts";
import { Attempt, type AttemptOwner } from "./attempt.ts";
import { MAX_TIMER_MS } from "./attempt-options.ts";
import { handling, JobHandler, type ResultHandler } from "./job-handler.ts";
import { isOutage, OutageRetry } from "../outage.ts";
import { DeadLetterSender } from "./dead-letter.ts";
import type { TopicCache } from "../topic-cache.ts";
import { isGone } from "../to-mq-error.ts";
import type { Tracer } from "../tracer.ts";
import { WorkerPartition } from "./worker-partition.ts";
import {
  resolveWorkerOptions,
  type WorkerCloseOptions,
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
/** After the deadline of `close`, the worker waits this long for the cluster to take the jobs back. */
const RELEASE_MS = 1000;
/** After a failed request for cancellations, only lease renewals detect them for this long. */
const WATCH_PAUSE_MS = 10_000;
const CLOSE_RULES = { timeoutMs: is.nullable(is.integer(0, MAX_TIMER_MS - RELEASE_MS)) };
const NOTHING: GivenBytes = { jobs: [], bytes: Buffer.alloc(0) };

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
  readonly #held = new Set<Attempt>();
  /** The running attempts whose handlers have called `close`. */
  readonly #closers = new Set<Attempt>();
  /** Resolves when the only tasks left are those of `#closers`. */
  readonly #othersEnded = Promise.withResolvers<void>();
  /** Resolves when `close` stops waiting for the cluster. */
  readonly #abandoned = Promise.withResolvers<void>();
  /** The deadline of `close` has passed. */
  #isOverdue = false;
  /** The number of takes, handlers and settlements in progress. */
  #tasks = 0;
  #onIdle: () => void = () => {};
  readonly #closing = new AbortController();
  /** Aborted when the last job has ended. */
  readonly #ended = new AbortController();
  readonly #retry: OutageRetry;
  readonly #tracer: Tracer | null;
  /** The number of free job slots. */
  #free = 0;
  /** Null until `run` is called. */
  #handler: JobHandler | null = null;
  #isDue = false;
  #leaseTimer: NodeJS.Timeout | undefined;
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
    tracer: Tracer | null = null,
  ) {
    this.#tracer = tracer;
    this.queue = queue;
    this.#channel = channel;
    this.#topics = topics;
    this.#codecs = codecs;
    this.#names = names;
    this.#options = resolveWorkerOptions(queue, names, options);
    this.#retry = new OutageRetry(this.#options.onOutage, this.#closing.signal, channel);
  }

  /**
   * Handles messages until the worker is closed, at most `concurrency` at a time, by default one. It reports an outage and
   * keeps retrying. Any other error rejects after the running jobs have ended. For a job that was sent with `keepResult`,
   * the value that `handle` returns is stored.
   */
  async run(handle: ResultHandler, options: { readonly concurrency?: number } = {}): Promise<void> {
    const rules = { concurrency: is.integer(1, Infinity) };
    const { concurrency } = resolveOptions(options, { concurrency: 1 }, rules, { handler: handle });
    if (this.#running !== null || this.#closing.signal.aborted) {
      throw new MqError({ code: "DT_MQ_CLOSED" });
    }
    const deadLetters = new DeadLetterSender(this.#channel, this.#topics, this.#codecs);
    const traced = this.#tracer?.wrap(MqCommand.take, handle) ?? handle;
    this.#handler = new JobHandler(traced, this.#options, deadLetters, this.#retry);
    this.#free = concurrency;
    this.#running = this.#run(deadLetters);
    await this.#running;
  }

  /**
   * Stops taking jobs and resolves when the running ones have ended. Inside a handler, it waits only for the other
   * jobs, and the caller's job ends when its handler returns. Idempotent.
   */
  async close(options: WorkerCloseOptions = {}): Promise<void> {
    // As an event listener, this receives the name of a signal or an event.
    const input = typeof options === "object" && !(options instanceof Event) ? options : null;
    const defaults = { timeoutMs: null as number | null };
    const { timeoutMs } = resolveOptions(input ?? {}, defaults, CLOSE_RULES);
    this.#closing.abort();
    this.#stop();
    const own = handling.getStore();
    const timers = timeoutMs === null ? [] : this.#startDeadline(timeoutMs, own);
    if (own === undefined || !(await this.#waitForOthers(own))) {
      // Errors are reported to the caller of `run`.
      await this.#running?.catch(() => {});
    }
    timers.forEach((timer) => clearTimeout(timer));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** A handler's deadline does not apply to the handlers that are waiting for `close`. */
  #startDeadline(timeoutMs: number, own: Attempt | undefined): NodeJS.Timeout[] {
    const isInside = (): boolean => own !== undefined && this.#held.has(own);
    const release = (): void => {
      this.#isOverdue = true;
      for (const attempt of this.#held) {
        if (attempt !== own && !(isInside() && this.#closers.has(attempt))) {
          attempt.release();
        }
      }
    };
    const abandon = (): void => {
      this.#othersEnded.resolve();
      if (!isInside()) {
        this.#abandoned.resolve();
      }
    };
    return [setTimeout(release, timeoutMs), setTimeout(abandon, timeoutMs + RELEASE_MS)];
  }

  /** Waits for all jobs but the caller's. Resolves with whether the caller's handler is still running. */
  async #waitForOthers(own: Attempt): Promise<boolean> {
    // A handler that does not await `close` may be about to return.
    await nextTurn();
    if (this.#held.has(own)) {
      this.#closers.add(own);
      this.#checkOthers();
      await this.#othersEnded.promise;
    }
    return this.#held.has(own);
  }

  async #run(deadLetters: DeadLetterSender): Promise<void> {
    const stopped = new Promise<void>((resolve) => (this.#stop = resolve));
    this.#watchLeases(0);
    const refreshTimer = setInterval(() => void this.#open().catch(() => {}), REFRESH_MS).unref();
    try {
      await this.#retry.runUntilClosed(() => this.#open());
      if (!this.#closing.signal.aborted) {
        await stopped;
      }
      await Promise.race([this.#drain(), this.#abandoned.promise]);
    } finally {
      this.#closing.abort();
      this.#ended.abort();
      clearTimeout(this.#leaseTimer);
      clearInterval(refreshTimer);
      await Promise.race([deadLetters.close(), this.#abandoned.promise]);
    }
    if (this.#error !== null) {
      throw this.#error;
    }
  }

  async #drain(): Promise<void> {
    while (this.#tasks > 0) {
      await new Promise<void>((resolve) => (this.#onIdle = resolve));
    }
    // The outage was reported with the take. If it continues, the leases expire.
    await Promise.allSettled(
      [...this.#parts.values()].map((part) => part.reportLostTake({ timeoutMs: RELEASE_MS })),
    );
  }

  /** Discovers the current partitions. */
  async #open(): Promise<void> {
    const { deadLetterTopic } = this.#options;
    const topics = await Promise.all(this.#names.map((name) => this.#topics.latest(name)));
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
    for (const part of this.#parts.values()) {
      part.flush();
      if (part.running > 0 && part.watchAfterMs <= performance.now()) {
        void this.#watchCancellations(part);
      }
    }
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
    this.#tasks++;
    task.then(this.#onTaskEnded, this.#onTaskFailed);
  }

  readonly #onTaskEnded = (): void => {
    if (--this.#tasks === 0) {
      this.#onIdle();
    }
    this.#checkOthers();
  };

  readonly #onTaskFailed = (error: Error): void => {
    this.#fail(error);
    this.#onTaskEnded();
  };

  #checkOthers(): void {
    if (this.#tasks <= this.#closers.size && this.#closing.signal.aborted) {
      this.#othersEnded.resolve();
    }
  }

  async #take(part: WorkerPartition, count: number): Promise<void> {
    part.isReady = false;
    this.#free -= count;
    let given = NOTHING;
    const { leaseMs, tags, deadLetterTopic } = this.#options;
    const expiresMs = performance.now() + leaseMs;
    try {
      given = await part.take({
        queue: this.queue,
        count,
        leaseMs,
        tags,
        deadLetterTopic: deadLetterTopic ?? "",
        countsStalls: true,
      });
      part.isFull = false;
    } catch (error) {
      if (isGone(error)) {
        this.#lose(part);
        return;
      }
      if (isOutage(error)) {
        part.hasLostTake = true;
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
      const isLate = expiresMs - performance.now() < leaseMs / 2;
      for (const job of given.jobs) {
        this.#start(
          this.#process(new Attempt(part, job, expiresMs, this.#owner), messages, isLate),
        );
      }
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

  async #process(attempt: Attempt, given: GivenMessages, isLate: boolean): Promise<void> {
    const { part, offset, tries } = attempt;
    const message = given.byOffset.get(offset);
    const handler = required(this.#handler, "the handler of a running worker");
    let pauseMs: number | null = null;
    if (isLate) {
      // After a slow response, as during an election, the worker cannot tell how much of the lease is left.
      await this.#renew(attempt);
      this.#schedule();
    }
    this.#held.add(attempt);
    part.running++;
    try {
      if (attempt.isLost || this.#isOverdue) {
        attempt.isPostponed = true;
        pauseMs = 0;
      } else if (message !== undefined) {
        pauseMs = await handler.handle(attempt, message);
      } else {
        const { onUnreadable, onError } = this.#options;
        const error = given.errors.find(
          ({ fault }) => fault.offset <= offset && offset < fault.nextOffset,
        );
        if (error !== undefined && onUnreadable !== null) {
          onUnreadable(error);
        } else {
          const failure = error ?? new MqError({ code: "DT_MQ_BAD_REPLY" });
          onError(failure);
          pauseMs = await handler.failUnreadable(attempt, failure);
        }
      }
    } finally {
      this.#held.delete(attempt);
      part.running--;
      this.#closers.delete(attempt);
    }
    this.#free++;
    this.#schedule();
    const failureKind = attempt.isStalled ? "renewal" : undefined;
    const retryKind = attempt.isPostponed ? "postponed" : failureKind;
    const kind = attempt.isDead ? "deadLetter" : retryKind;
    const outcome: SettledJob = {
      offset,
      tries,
      pauseMs,
      kind,
      error: attempt.error,
      result: pauseMs === null ? attempt.result : undefined,
    };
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

  /** Renews the leases of the running jobs at `renewMs`, and aborts each job when its lease ends. */
  #watchLeases(renewMs: number): void {
    const nowMs = performance.now();
    const isDue = nowMs >= renewMs;
    const nextRenewMs = isDue ? nowMs + this.#options.leaseMs / 3 : renewMs;
    let wakeMs = nextRenewMs;
    for (const attempt of this.#held) {
      if (attempt.expiresMs <= nowMs) {
        attempt.lose();
      } else {
        wakeMs = Math.min(wakeMs, attempt.expiresMs);
      }
      if (isDue) {
        void this.#renew(attempt);
      }
    }
    const waitMs = Math.min(Math.ceil(wakeMs - nowMs), MAX_TIMER_MS);
    this.#leaseTimer = setTimeout(() => this.#watchLeases(nextRenewMs), waitMs);
  }

  readonly #owner: AttemptOwner = {
    // Progress travels with a renewal, which must not follow the attempt's outcome.
    report: (attempt, progress) =>
      this.#held.has(attempt) ? this.#renew(attempt, progress) : Promise.resolve(),
    reportFinal: (attempt) => {
      this.#schedule();
      return attempt.renew(this.#options.leaseMs, undefined, attempt.error);
    },
  };

  /** Aborts canceled jobs, while any job of the partition is running. Never rejects. */
  async #watchCancellations(part: WorkerPartition): Promise<void> {
    const held = (): Attempt[] => [...this.#held].filter((attempt) => attempt.part === part);
    part.watchAfterMs = Infinity;
    try {
      for (let known: number[] = []; part.running > 0;) {
        known = await part.canceled(known, this.#ended.signal);
        const canceled = new Set(known);
        held()
          .filter(({ offset }) => canceled.has(offset))
          .forEach((attempt) => attempt.cancel());
      }
      part.watchAfterMs = 0;
    } catch {
      // The server is unavailable. Takes and renewals report what matters of that.
      part.watchAfterMs = performance.now() + WATCH_PAUSE_MS;
    }
  }

  async #renew(attempt: Attempt, progress?: string): Promise<void> {
    this.#schedule();
    await attempt.renew(this.#options.leaseMs, progress).catch((error: unknown) => {
      // The lease is renewed again later. Errors other than an outage surface in the next take.
      if (isOutage(error)) {
        this.#start(this.#retry.backOff(error));
      }
    });
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#closing.abort();
    this.#stop();
  }
}
