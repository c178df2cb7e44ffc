import { hash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { is, messageOf } from "@dt/codec/internal";
import { BatchWriter, type ProducerSequence } from "../batch/batch-writer.ts";
import { JobHeader } from "../batch/job-headers.ts";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import { checker, MqError } from "../errors.ts";
import { rejectionReason } from "../rejection.ts";
import type { MqChannel } from "./channel.ts";
import { NAME, resolveOptions } from "./check-options.ts";
import { copyMessage, type Message, type MessageInput } from "./producer/message.ts";
import { toMqError } from "./to-mq-error.ts";
import type { TopicCache } from "./topic-cache.ts";
import { asJob } from "./worker/as-job.ts";

/** Options of `MqClient.schedule`. */
export interface ScheduleOptions {
  /** Identifies the schedule in its topic. Processes that use the same name share the occurrences. */
  readonly name: string;
  /** A cron expression with five fields, or six with the seconds first, or a name such as `@daily`. */
  readonly cron: string;
  /** An IANA time zone, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string | undefined;
  /** At its start, the schedule sends the latest occurrence within this time, unless it was sent already. Default 300,000; at most 12 hours. */
  readonly catchUpMs?: number | undefined;
  /** Called when a send fails. The send is retried. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

/** Half of the time for which a partition remembers a producer. */
const MAX_LATE_MS = 12 * 3_600_000;
/** Timers do not follow the wall clock, so a long wait checks it repeatedly. */
const CHECK_MS = 1000;
const MAX_RETRY_MS = 30_000;
/** The number of producer epochs. */
const EPOCHS = 0x8000;

const DEFAULTS = {
  name: "",
  cron: "",
  timeZone: "UTC",
  catchUpMs: 300_000,
  onError: null as ((error: unknown) => void) | null,
};
const REQUIRED = { name: NAME, cron: is.string };
const RULES = {
  timeZone: is.string,
  catchUpMs: is.integer(0, MAX_LATE_MS),
  onError: is.nullable(is.func),
};

/** Returns the first occurrence after a time, or Infinity. */
type NextTime = (afterMs: number) => number;

/** Sends a message at each occurrence of a cron expression. The partition stores an occurrence once, however many processes send it. */
export class Schedule implements AsyncDisposable {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #topic: string;
  readonly #message: Message;
  readonly #options: typeof DEFAULTS;
  /** The open schedules of the client. */
  readonly #all: Set<Schedule>;
  readonly #closing = new AbortController();
  #next: NextTime = () => Infinity;
  #running: Promise<void> | null = null;

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    all: Set<Schedule>,
    topic: string,
    message: MessageInput,
    options: ScheduleOptions,
  ) {
    this.#channel = channel;
    this.#topics = topics;
    this.#all = all;
    this.#topic = topic;
    this.#options = resolveOptions(options, DEFAULTS, RULES, { topics: [topic] });
    checker.check({ name: this.#options.name, cron: this.#options.cron }, REQUIRED);
    this.#message = copyMessage(asJob(message, {}));
  }

  /** The time of the next occurrence, in milliseconds since the epoch. Infinity if there is none. */
  get nextMs(): number {
    return this.#next(Date.now());
  }

  /**
   * Rejects if no occurrence could be sent.
   * @internal
   */
  async start(): Promise<this> {
    this.#all.add(this);
    try {
      this.#next = await parseCron(this.#options);
      await this.#prepare(this.nextMs);
    } catch (error) {
      await this.close();
      throw error;
    }
    this.#running = this.#run();
    return this;
  }

  /** Stops the schedule in this process, and waits for a send in flight. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    this.#all.delete(this);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    let dueMs = this.#next(Date.now() - this.#options.catchUpMs);
    let failures = 0;
    while (!signal.aborted && dueMs < Infinity) {
      const nowMs = Date.now();
      let waitMs = Math.min(dueMs - nowMs, CHECK_MS);
      if (waitMs <= 0) {
        dueMs = latestOccurrence(this.#next, dueMs, nowMs);
        try {
          if (nowMs - dueMs <= MAX_LATE_MS) {
            await this.#send(dueMs);
          }
          dueMs = this.#next(dueMs);
          failures = 0;
          continue;
        } catch (error) {
          this.#topics.forget(this.#topic);
          this.#report(error);
          waitMs = Math.min(500 * 2 ** failures++, MAX_RETRY_MS);
        }
      }
      // Only `close` rejects the wait.
      await sleep(waitMs, null, { signal }).catch(() => {});
    }
  }

  async #send(dueMs: number): Promise<void> {
    const { groupId, batch } = await this.#prepare(dueMs);
    const options = { idempotent: true, toError: toMqError };
    try {
      await this.#channel.call(
        MqCommand.produce,
        groupId,
        (out) => out.bytes(batch),
        null,
        decodeOffset,
        options,
      );
    } catch (error) {
      // A fenced occurrence is obsolete: another process has sent a later one.
      if (!(error instanceof MqError && error.code === "DT_MQ_PRODUCER_FENCED")) {
        throw error;
      }
    }
  }

  async #prepare(dueMs: number): Promise<{ readonly groupId: number; readonly batch: Buffer }> {
    const { name } = this.#options;
    // With a hash, processes would disagree about the partition while the topic grows.
    const { key, value, partition = 0 } = this.#message;
    const { groupIds, maxBatchBytes } = await this.#topics.find(this.#topic);
    const groupId = groupIds[partition];
    if (groupId === undefined) {
      throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic: this.#topic, partition });
    }
    const headers = {
      ...this.#message.headers,
      [JobHeader.id]: `${name}@${new Date(dueMs).toISOString()}`,
      // This process's clock may be ahead of the leader's.
      [JobHeader.deliverAt]: String(dueMs),
    };
    const writer = new BatchWriter(1024);
    writer.add({ key, value, headers }, dueMs);
    if (writer.byteLength > maxBatchBytes) {
      const code = "DT_MQ_BATCH_TOO_LARGE";
      throw new MqError({ code, reason: rejectionReason(code) });
    }
    return { groupId, batch: writer.seal(sequenceOf(name, dueMs), null) };
  }

  #report(error: unknown): void {
    const { name, onError } = this.#options;
    const warn = (cause: unknown): void =>
      process.emitWarning(`schedule ${JSON.stringify(name)}: ${messageOf(cause)}`, "MqWarning");
    try {
      (onError ?? warn)(error);
    } catch (thrown) {
      warn(thrown);
    }
  }
}

/**
 * All processes act as the same idempotent producer, with one epoch for each second. The partition therefore takes a second
 * copy of an occurrence for a retry. Job ids would not suffice, because a busy queue forgets them within seconds.
 * Clients of all versions must compute the same result.
 */
function sequenceOf(name: string, dueMs: number): ProducerSequence {
  const second = Math.floor(dueMs / 1000);
  const digest = hash("sha256", `${Math.floor(second / EPOCHS)}/${name}`, "buffer");
  return { id: Number(digest.readBigUInt64BE() >> 11n), epoch: second % EPOCHS, sequence: 0 };
}

/** The last occurrence from `firstMs`, which is one, to `nowMs`. A binary search, because there may be millions. */
function latestOccurrence(next: NextTime, firstMs: number, nowMs: number): number {
  let latestMs = firstMs;
  for (let highMs = nowMs; highMs - latestMs >= 1000;) {
    const middleMs = Math.floor((latestMs + highMs) / 2);
    const foundMs = next(middleMs);
    if (foundMs <= nowMs) {
      latestMs = foundMs;
    } else {
      highMs = middleMs;
    }
  }
  return latestMs;
}

async function parseCron({ cron, timeZone }: typeof DEFAULTS): Promise<NextTime> {
  const { Cron } = await import("croner");
  let option = "timeZone";
  try {
    const timezone = new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
    option = "cron";
    const parsed = new Cron(cron, { timezone });
    if (parsed.getOnce() !== null || parsed.nextRun() === null) {
      throw new RangeError("is not a cron expression with a future occurrence");
    }
    return (afterMs) => parsed.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
  } catch (cause) {
    const problems = [`${option}: ${messageOf(cause)}`];
    throw new MqError({ code: "DT_MQ_OPTIONS", problems }, { cause });
  }
}
