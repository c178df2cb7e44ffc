import { is, type Rule, tryParseJson } from "@dt/codec/internal";
import { JobHeader } from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";

/** The maximum delay of a timer. */
export const MAX_TIMER_MS = 0x7fff_ffff;

/** The options of one job that replace those of its worker. The header is `dt-attempts`. */
export interface AttemptOptions {
  /** The number of attempts. The job then stays in its queue as `failed`, or moves to the worker's `deadLetterTopic`. */
  readonly maxTries?: number | undefined;
  /** The delay before the first retry. It doubles with each attempt. */
  readonly retryMs?: number | undefined;
  /** The longest delay before a retry. For a fixed delay, set it to `retryMs`. */
  readonly maxRetryMs?: number | undefined;
  /** After this time, the worker aborts `job.signal` and fails the attempt. */
  readonly timeoutMs?: number | undefined;
}

export const ATTEMPT_RULES: Readonly<Record<keyof AttemptOptions, Rule>> = {
  maxTries: is.optional(is.integer(1, 1_000_000)),
  retryMs: is.optional(is.integer(0, MAX_PAUSE_MS)),
  maxRetryMs: is.optional(is.integer(0, MAX_PAUSE_MS)),
  timeoutMs: is.optional(is.integer(1, MAX_TIMER_MS)),
};

const HEADER = Buffer.from(JobHeader.attempts);
const NONE: AttemptOptions = {};

/** Ignores an invalid header, as the server does with the other job headers. */
export function attemptOptionsOf(message: ReceivedMessage): AttemptOptions {
  if (!message.hasHeader(HEADER)) {
    return NONE;
  }
  const options = tryParseJson(String(message.headers[JobHeader.attempts]));
  return is.shape(ATTEMPT_RULES)(options, "", []) ? (options as AttemptOptions) : NONE;
}
