/*
 * The events of one work queue. Times are from one monotonic clock. A call takes effect between its `startMs` and `endMs`,
 * or at any later time if its outcome is unknown.
 */

interface Call {
  /** Identifies the job. It is unique within the history. */
  readonly value: string;
  readonly startMs: number;
  readonly endMs: number;
}

/** A client sent a job. */
export interface AddEvent extends Call {
  readonly event: "add";
  /** `failed`: not stored. `unknown`: may be stored, now or later. */
  readonly outcome: "added" | "ignored" | "replaced" | "failed" | "unknown";
  /** The job's id, if it is unique. */
  readonly id?: string;
  /** Whether the job replaces an unfinished one with its id. */
  readonly replaces?: boolean;
  /** Jobs with one key run in order. They have one priority, no delay, and a queue with a `keyConcurrency` of 1. */
  readonly orderKey?: string;
}

/** A handler ran. With `isDone` it returned, but the queue may still deliver the job again. */
export interface RunEvent extends Call {
  readonly event: "run";
  readonly isDone: boolean;
}

/** A client tried to remove a job. `kept`: the call returned false or had no effect. */
export interface RemoveEvent extends Call {
  readonly event: "remove";
  readonly outcome: "removed" | "kept" | "unknown";
  /** Whether the client had found the job in the list of failed jobs. */
  readonly wasFailed?: boolean;
}

/** A client received a job's result. Each handler returns the value of its job. */
export interface ResultEvent extends Call {
  readonly event: "result";
  readonly result: string;
}

/** A client tried to retry a failed job. `kept`: the call returned false or had no effect. */
export interface RetryEvent extends Call {
  readonly event: "retry";
  readonly outcome: "retried" | "kept" | "unknown";
}

/** At the end of the history, the queue listed the job as failed. */
interface FailedEvent extends Call {
  readonly event: "failed";
}

export type JobEvent = AddEvent | RunEvent | RemoveEvent | ResultEvent | RetryEvent | FailedEvent;
