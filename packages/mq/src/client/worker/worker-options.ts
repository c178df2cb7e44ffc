import { MAX_PAUSE_MS, MAX_TAGS } from "../../command/work.ts";
import {
  checkFunction,
  checkIntegers,
  checkTopics,
  rejectProblems,
  withDefaults,
} from "../check-options.ts";
import { warnOfOutage } from "../outage.ts";

export interface WorkerOptions {
  /**
   * Others get a message when its worker was not heard for so long. A handler may take longer: its worker goes on saying that it is
   * there. Default 30 000.
   */
  readonly leaseMs?: number;
  /**
   * Only messages with one of these in their header `tag`; the partition passes over the others. All workers of a queue name the
   * same. Default none: all messages.
   */
  readonly tags?: readonly string[];
  /** Pause before a message that has failed comes again; twice as long each time, up to an hour. Default 1000. */
  readonly retryMs?: number;
  /** After so many tries a message goes to `deadLetterTopic`. Default 5. */
  readonly maxTries?: number;
  /** Gets the messages that failed too often. Default none: then they are tried forever. */
  readonly deadLetterTopic?: string;
  /**
   * Called when a job fails, when the queue is full (DT_MQ_JOBS_FULL), and when a request fails because the cluster is unavailable.
   * An error thrown here ends the worker after its other jobs; the failed job stays in the queue. Default: a process warning for an
   * unavailable cluster, at most one a minute.
   */
  readonly onError?: (error: unknown) => void;
}

export type ResolvedWorkerOptions = Required<Omit<WorkerOptions, "deadLetterTopic">> & {
  readonly deadLetterTopic: string | null;
  /** The user's `onError`, or a warning if there is none. */
  readonly onOutage: (error: unknown) => void;
};

const DEFAULTS: Omit<ResolvedWorkerOptions, "onOutage"> = {
  leaseMs: 30_000,
  tags: [],
  retryMs: 1000,
  maxTries: 5,
  deadLetterTopic: null,
  onError: () => {},
};

const RANGES = {
  leaseMs: [100, MAX_PAUSE_MS],
  retryMs: [0, MAX_PAUSE_MS],
  maxTries: [1, 1_000_000],
} as const;

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolveWorkerOptions(
  queue: string,
  topics: readonly string[],
  input: WorkerOptions,
): ResolvedWorkerOptions {
  const problems: string[] = [];
  const options = withDefaults(input, DEFAULTS, problems);
  if (typeof queue !== "string" || queue === "" || queue.length > 249) {
    problems.push("queue: 1 to 249 characters");
  }
  checkTopics(topics, problems);
  if (
    !Array.isArray(options.tags) ||
    options.tags.length > MAX_TAGS ||
    !options.tags.every((tag) => typeof tag === "string" && tag.length <= 249)
  ) {
    problems.push(`tags: no list of up to ${MAX_TAGS} texts of up to 249 characters`);
  }
  checkIntegers(options, RANGES, problems);
  if (options.deadLetterTopic !== null && typeof options.deadLetterTopic !== "string") {
    problems.push("deadLetterTopic: is not a string");
  } else if (options.deadLetterTopic !== null && topics.includes(options.deadLetterTopic)) {
    problems.push("deadLetterTopic: is one of the topics");
  }
  checkFunction("onError", options.onError, problems);
  rejectProblems(problems);
  return { ...options, tags: [...new Set(options.tags)], onOutage: input.onError ?? warnOfOutage };
}
