import { isDate } from "node:util/types";
import { is, type Rule } from "@dt/codec/internal";
import {
  JobHeader,
  PRIORITIES,
  UNIQUE_POLICIES,
  type JobPriority,
} from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import type { Message } from "../producer/message.ts";
import { ATTEMPT_RULES, type AttemptOptions } from "../worker/attempt-options.ts";
import { Needs } from "./queue-sender.ts";

/** The options that a queue handle adds to `JobOptions`. */
export interface QueueJobOptions extends AttemptOptions {
  /** The time before which the job does not start, as a date or in milliseconds since the epoch. It cannot be combined with `delayMs`. */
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
   * claims it again at a retry only if it is debounced. The header is `dt-unique`. Default: a job is ignored if its
   * `id` was sent within the last hour.
   *
   * `debounce` is like `replace`, but adds the job if the existing one is running. It starts when that attempt
   * has ended or its lease has expired, and replaces its retry. A dead version cannot be retried once a later one was sent.
   */
  readonly unique?: "ignore" | "replace" | "debounce" | undefined;
  /** Stores the job's result or failure for `result`. The header is `dt-keep-result`. Default false. */
  readonly keepResult?: boolean | undefined;
}

/** A schedule sets the time and the id of its jobs itself. */
export type ScheduledJobOptions = Omit<QueueJobOptions, "runAt" | "unique">;

interface Declaration {
  readonly rule: Rule;
  /** The options of `JobHeader.attempts` share one JSON object. */
  readonly header: string;
  /** It determines the feature level. */
  readonly needs?: Needs;
}

type Name = keyof QueueJobOptions;

const SCHEDULED: Readonly<Record<keyof ScheduledJobOptions, Declaration>> = {
  priority: { rule: is.oneOf(...PRIORITIES), header: JobHeader.priority, needs: Needs.index },
  keepResult: { rule: is.boolean, header: JobHeader.keepResult },
  ...mapValues(ATTEMPT_RULES, (rule) => ({ rule, header: JobHeader.attempts })),
};
const OPTIONS: Readonly<Record<Name, Declaration>> = {
  ...SCHEDULED,
  unique: { rule: is.oneOf(...UNIQUE_POLICIES), header: JobHeader.unique, needs: Needs.index },
  runAt: {
    rule: is.matching(
      "a date or a time in milliseconds, at most 366 days ahead",
      (time: unknown) =>
        (isDate(time) || Number.isFinite(time)) && Number(time) <= Date.now() + MAX_PAUSE_MS,
    ),
    header: JobHeader.deliverAt,
  },
};
const NAMES = Object.keys(OPTIONS) as Name[];

/** Null means absent, as in the rows of a database. */
const ruleOf = ({ rule }: Declaration): Rule => is.optional(is.nullable(rule));

export const JOB_RULES: Record<Name, Rule> = mapValues(OPTIONS, ruleOf);
export const SCHEDULED_RULES: Record<string, Rule> = mapValues(SCHEDULED, ruleOf);
export const SCHEDULED_DEFAULTS: ScheduledJobOptions = mapValues(SCHEDULED, () => undefined);

/** Returns the message with the headers of valid options. */
export function withJobOptions(message: Message, options: QueueJobOptions): Message {
  const headers = { ...message.headers };
  let attempts: object | undefined;
  for (const name of NAMES) {
    const value = options[name] ?? false;
    if (value === false) {
      continue;
    }
    const { header } = OPTIONS[name];
    if (header === JobHeader.attempts) {
      attempts = { ...attempts, [name]: value };
      headers[header] = JSON.stringify(attempts);
    } else {
      headers[header] = typeof value === "string" ? value : String(Math.ceil(Number(value)));
    }
  }
  return { ...message, headers };
}

export function withoutJobOptions<T extends QueueJobOptions>(fields: T): Omit<T, Name> {
  const others = Object.entries(fields).filter(([name]) => !Object.hasOwn(OPTIONS, name));
  return Object.fromEntries(others) as Omit<T, Name>;
}

export function needsOf(options: QueueJobOptions): Needs {
  let needs: number = options.unique === "debounce" ? Needs.debounce : Needs.queue;
  for (const name of NAMES) {
    needs = options[name] ? Math.max(needs, OPTIONS[name].needs ?? needs) : needs;
  }
  return needs as Needs;
}

function mapValues<K extends string, A, B>(all: Record<K, A>, map: (each: A) => B): Record<K, B> {
  const entries = Object.entries<A>(all).map(([name, each]) => [name, map(each)]);
  return Object.fromEntries(entries) as Record<K, B>;
}
