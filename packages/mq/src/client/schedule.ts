import { setTimeout as sleep } from "node:timers/promises";
import { backoffMs, is, messageOf, type Remedies } from "@dt/codec/internal";
import { checker, MqError } from "../errors.ts";
import { Occurrence } from "../schedule/occurrence.ts";
import { isAhead, rewind, startAt, Timetable, type Progress } from "../schedule/timetable.ts";
import type { MqChannel } from "./channel.ts";
import { NAME, resolveOptions } from "./check-options.ts";
import { copyMessage, type Message, type MessageInput } from "./producer/message.ts";
import {
  SCHEDULED_DEFAULTS,
  SCHEDULED_RULES,
  withJobOptions,
  type ScheduledJobOptions,
} from "./queue/job-options.ts";
import type { TopicCache } from "./topic-cache.ts";
import { asJob } from "./worker/as-job.ts";

/** Options of `MqClient.schedule`. */
export interface ScheduleOptions extends ScheduledJobOptions {
  /** Identifies the schedule in its topic. Processes that use the same name share the occurrences. */
  readonly name: string;
  /** A cron expression with five fields, or six with the seconds first, or a name such as `@daily`. */
  readonly cron: string;
  /**
   * An IANA time zone, such as `Europe/Berlin`. A fixed time that daylight saving skips or repeats occurs
   * once. Default `UTC`.
   */
  readonly timeZone?: string | undefined;
  /** At its start, the schedule sends the latest occurrence within this time, unless it was sent already. Default 300,000; at most 12 hours. */
  readonly catchUpMs?: number | undefined;
  /** Called when a send fails, which is then retried, and with DT_MQ_CLOCK. Default: a process warning. */
  readonly onError?: ((error: unknown) => void) | undefined;
}

/** Half of the time for which a partition remembers a producer. */
const MAX_LATE_MS = 12 * 3_600_000;
/** Timers do not follow the wall clock, so a long wait checks it repeatedly. */
const CHECK_MS = 1000;
const MAX_RETRY_MS = 30_000;

export const SCHEDULE_REMEDIES: Remedies = {
  every: "use everyMs, in a stored schedule",
  pattern: "use cron",
  tz: "use timeZone",
  attempts: "use maxTries",
};

const DEFAULTS = {
  name: "",
  cron: "",
  timeZone: "UTC",
  catchUpMs: 300_000,
  onError: null as ((error: unknown) => void) | null,
  ...SCHEDULED_DEFAULTS,
};
const REQUIRED = { name: NAME, cron: is.string };
const RULES = {
  timeZone: is.string,
  catchUpMs: is.integer(0, MAX_LATE_MS),
  onError: is.nullable(is.func),
  ...SCHEDULED_RULES,
};

/**
 * Sends a message at each occurrence of a cron expression. The partition stores an occurrence once, however
 * many processes send it.
 *
 * - If several occurrences are overdue, only the latest is sent. A failed send is retried for up to 12
 *   hours.
 * - If the clock jumps ahead and is corrected, the schedule sends the occurrences that the jump skipped,
 *   each at its time. It repeats none.
 * - A schedule is an idempotent producer, so the partition's limit on producers applies to its
 *   deduplication.
 */
export class Schedule implements AsyncDisposable {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #topic: string;
  readonly #message: Message;
  readonly #options: typeof DEFAULTS;
  /** The open schedules of the client. */
  readonly #all: Set<Schedule>;
  readonly #closing = new AbortController();
  #timetable: Timetable | null = null;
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
    this.#options = resolveOptions(
      options,
      DEFAULTS,
      RULES,
      { topics: [topic] },
      SCHEDULE_REMEDIES,
    );
    checker.check({ name: this.#options.name, cron: this.#options.cron }, REQUIRED);
    this.#message = withJobOptions(copyMessage(asJob(message, {})), this.#options);
  }

  /** The time of the next occurrence, in milliseconds since the epoch. Infinity if there is none. */
  get nextMs(): number {
    return this.#timetable?.next(Date.now()) ?? Infinity;
  }

  /**
   * Rejects if no occurrence could be sent.
   * @internal
   */
  async start(): Promise<this> {
    this.#all.add(this);
    try {
      this.#timetable = await Timetable.parse(this.#options.cron, this.#options.timeZone);
      await this.#prepare(this.nextMs);
    } catch (error) {
      await this.close();
      throw error;
    }
    this.#running = this.#run(this.#timetable);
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

  async #run(timetable: Timetable): Promise<void> {
    const { signal } = this.#closing;
    let progress = startAt(Date.now() - this.#options.catchUpMs);
    let dueMs = timetable.due(progress);
    let failures = 0;
    let obsolete = 0;
    let wasAhead = false;
    while (!signal.aborted && dueMs < Infinity) {
      const nowMs = Date.now();
      if (!wasAhead && isAhead(progress, nowMs)) {
        progress = this.#rewind(progress, nowMs);
        dueMs = timetable.due(progress);
      }
      wasAhead = isAhead(progress, nowMs);
      let waitMs = Math.min(dueMs - nowMs, CHECK_MS);
      if (waitMs <= 0) {
        dueMs = timetable.latest(dueMs, nowMs);
        try {
          if (nowMs - dueMs <= MAX_LATE_MS) {
            const isStored = await (await this.#prepare(dueMs)).send(this.#channel, progress);
            obsolete = isStored ? 0 : obsolete + 1;
          }
          if (obsolete === 2) {
            this.#reportClock("a process whose clock is or was ahead has sent later occurrences");
          }
          progress = timetable.advance(progress, dueMs);
          dueMs = timetable.due(progress);
          failures = 0;
          continue;
        } catch (error) {
          this.#topics.forget(this.#topic);
          this.#report(error);
          waitMs = backoffMs(++failures, 500, MAX_RETRY_MS);
        }
      }
      // Only `close` rejects the wait.
      await sleep(waitMs, null, { signal }).catch(() => {});
    }
  }

  #rewind(before: Progress, nowMs: number): Progress {
    const after = rewind(before, nowMs) ?? before;
    if (isAhead(after, nowMs)) {
      const time = new Date(after.afterMs).toISOString();
      this.#reportClock(`the clock went back, and the occurrences until ${time} were already sent`);
    }
    // Other processes may have sent the occurrences before this one started, so these get no new producer.
    return before.skipped?.[0] === 0 ? { ...after, rewinds: 0 } : after;
  }

  async #prepare(dueMs: number): Promise<Occurrence> {
    const topic = await this.#topics.find(this.#topic);
    return new Occurrence(topic, this.#options.name, this.#message, dueMs);
  }

  #reportClock(reason: string): void {
    this.#report(new MqError({ code: "DT_MQ_CLOCK", reason }));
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
