import { JobHeader, priorityOf, type JobPriority } from "../../batch/job-headers.ts";
import { FINISHED_STATES, type FinishedState, type ListedJob } from "../../command/queue.ts";
import { JOB_STATES, type JobStatus } from "../../command/work.ts";
import type { Delivery } from "../../delivery.ts";
import { isHistoryName } from "../../history.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import type { DeadLetter } from "../worker/dead-letter.ts";

/**
 * A job is `waiting` from its due time until a worker takes it. After its last attempt it is `failed`, or `dead` while it is in a
 * dead-letter topic. A queue with `keepFinishedMs` also has `completed` and `canceled` jobs, and lists a dead job as `failed` too.
 */
export type JobState = JobStatus["state"] | "dead" | FinishedState;

export const ANY_JOB_STATES: readonly JobState[] = [...JOB_STATES, "dead", ...FINISHED_STATES];

/** Identifies a job by the position of its message. It is plain JSON, so another process can use it. */
export interface JobRef extends Delivery {
  /** For a dead job, the position of its copy in the dead-letter topic. */
  readonly deadLetter?: Delivery | undefined;
  /**
   * An opaque text that tells the job from one with the same position after a restore or a recovery. Store it with the position,
   * which for a dead job includes `deadLetter`.
   * Default: the position names the job that has it now.
   */
  readonly history?: string | undefined;
}

/** A job in any state. */
export interface JobInfo extends JobRef {
  readonly state: JobState;
  /** A dead job that was sent without an id has a generated one. */
  readonly id: string | null;
  /** The number of attempts so far. */
  readonly tries: number;
  /** When the job is due, in milliseconds since the epoch. For a running job, when its lease ends. For a finished or dead job, when it ended. */
  readonly dueMs: number;
  readonly priority: JobPriority;
  /** The message of the last error. */
  readonly lastError: string | null;
  /** The last value that a handler has passed to `job.progress`, or null. */
  readonly progress: unknown;
  /** For a dead job, its message in the dead-letter topic. */
  readonly message: ReceivedMessage;
  /** What the handler of a completed job has returned, if the job was sent with `keepResult`. */
  readonly result?: unknown;
  /**
   * How long the last attempt of a completed or failed job took, from its delivery to a worker until its outcome.
   * It is missing without `keepFinishedMs`, and if the partition's leader changed in between.
   */
  readonly durationMs?: number;
}

export function listedInfo(job: ListedJob, message: ReceivedMessage): JobInfo {
  const { state, tries, dueMs, lastError } = job;
  const { partition, offset, headers } = message;
  return {
    partition,
    offset,
    state,
    id: headers[JobHeader.id]?.toString() ?? null,
    tries,
    // The server does not read the timestamp of a message without headers.
    dueMs: dueMs === 0 ? message.timestampMs : dueMs,
    priority: priorityOf(headers[JobHeader.priority]) ?? "normal",
    lastError,
    progress: parseNote(job.progress) ?? null,
    ...(job.result !== undefined && {
      result: (parseNote(job.result) as { value?: unknown } | null)?.value,
    }),
    ...(job.history !== undefined && { history: job.history }),
    ...(job.durationMs !== undefined && { durationMs: job.durationMs }),
    message,
  };
}

/** Starts the history of a dead job. If a program removes `deadLetter`, that history must not apply to the job's own partition. */
const DEAD_MARK = "@";

/** The history of the dead letter if the job has one, and otherwise its own. An application's record may have another `history`. */
export function historyOf({ history, deadLetter }: JobRef): string | undefined {
  const mark = deadLetter === undefined ? "" : DEAD_MARK;
  const name =
    typeof history === "string" && history.startsWith(mark) && history.slice(mark.length);
  return isHistoryName(name) ? name : undefined;
}

/** `history` is that of the dead letter. */
export function deadInfo(
  { message, from, id, tries, reason }: DeadLetter,
  history: string,
): JobInfo {
  return {
    partition: from.partition,
    offset: from.offset,
    deadLetter: { partition: message.partition, offset: message.offset },
    history: DEAD_MARK + history,
    state: "dead",
    id,
    tries,
    dueMs: message.timestampMs,
    priority: priorityOf(message.headers[JobHeader.priority]) ?? "normal",
    lastError: reason,
    progress: null,
    message,
  };
}

/** The server does not validate a worker's JSON. An invalid text is returned as it is, so that it cannot break a list. */
export function parseNote(text: string | null): unknown {
  try {
    return text === null ? null : JSON.parse(text);
  } catch {
    return text;
  }
}
