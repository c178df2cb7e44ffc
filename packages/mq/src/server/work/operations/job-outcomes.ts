import {
  FINISHED_STATES,
  MAX_OFFSETS,
  progressHash,
  type FinishedState,
  type JobList,
  type ListedJob,
  type QueueReply,
  type QueueRequest,
  type ResultReply,
} from "../../../command/queue.ts";
import { newestFirst, type Failure, type FailureDetails } from "../../../partition/failed-jobs.ts";
import type { JobNote } from "../../../partition/job-notes.ts";
import { resultRetentionOf } from "../../../partition/queue-control.ts";
import { isTentative, newQueue, type WorkQueue } from "../../../partition/work-queues.ts";
import type { PartitionGroup } from "../../partition-group.ts";
import { pace } from "../../resources.ts";
import type { ServedPartition } from "../../served-partition.ts";
import { FailureReader } from "./failure-reader.ts";
import type { JobIndex } from "./job-index.ts";
import { RangePlan } from "../plan/range-plan.ts";

/** No more jobs are added to a response of this size. */
export const LIST_BYTES: number = 1 << 20;
/** How long a request waits for a change. */
const WAIT_MS = 5000;
/** A request for many results is checked less often: after one millisecond for each time that it has this many jobs. */
const RESULTS_PER_MS = 20;
/** The number of finished jobs that are read in log order at a time. */
const READ_JOBS = 16;
/** The work of checking one note, for `pace`. */
const NOTE_BYTES = 32;

/** A job in the history. */
type Finished = JobNote & { readonly offset: number };

type Ending = readonly [
  FinishedState,
  tries: number,
  error: string | null,
  durationMs?: number | undefined,
];

/** The result of a failed job is its error, which is in the log. */
type Outcome = ResultReply & { readonly failure?: Failure | undefined };

/** Tells clients how the jobs of a partition have ended: their results, their cancellations, the failed jobs, and the history of finished jobs. */
export class JobOutcomes {
  readonly #partition: ServedPartition;
  readonly #group: PartitionGroup;
  readonly #index: JobIndex;

  constructor(partition: ServedPartition, group: PartitionGroup, index: JobIndex) {
    this.#group = group;
    this.#partition = partition;
    this.#index = index;
  }

  async awaitResults({ queue, jobs }: QueueRequest<"results">): Promise<QueueReply<"results">> {
    const read = (): (readonly [at: number, outcome: Outcome])[] => {
      const resultOf = this.#resultReader(queue);
      const changed: ReturnType<typeof read> = [];
      let bytes = 0;
      for (const [at, [offset, known]] of jobs.entries()) {
        const reply = resultOf(offset);
        if (bytes < LIST_BYTES && (reply.isFinished || progressHash(reply.progress) !== known)) {
          changed.push([at, reply]);
          bytes += (reply.result ?? reply.progress ?? "").length;
        }
      }
      return changed;
    };
    const pauseMs = Math.floor(jobs.length / RESULTS_PER_MS);
    const changed = await this.#await(read, ({ length }) => length > 0, pauseMs);
    const failures = new FailureReader(this.#group);
    const replies: QueueReply<"results"> = [];
    let bytes = 0;
    for (const [at, { failure, ...reply }] of changed) {
      const error = failure && (await failures.read(failure)).error;
      replies.push([
        at,
        error === undefined ? reply : { ...reply, result: JSON.stringify({ error }) },
      ]);
      if ((bytes += error?.length ?? 0) >= LIST_BYTES) {
        break;
      }
    }
    return replies;
  }

  awaitCanceled({ queue, known }: QueueRequest<"canceled">): Promise<number[]> {
    const seen = new Set(known);
    const read = (): number[] =>
      [...(this.#queue(queue).control?.notes.cancel.all.keys() ?? [])].slice(-MAX_OFFSETS);
    return this.#await(read, (offsets) => offsets.some((offset) => !seen.has(offset)));
  }

  async countFinished({
    queue,
    omitsDead,
  }: QueueRequest<"status">): Promise<Record<FinishedState, number>> {
    const stored = this.#queue(queue);
    await pace((stored.control?.notes.finished.all.size ?? 0) * NOTE_BYTES);
    const isKept = this.#keptFilter(stored, omitsDead);
    const counts = { completed: 0, failed: stored.control?.failed.size ?? 0, canceled: 0 };
    for (const [offset, note] of stored.control?.notes.finished.all ?? []) {
      const state = FINISHED_STATES.find((name) => note.text.startsWith(name, '["'.length));
      if (state !== undefined && isKept(offset, note)) {
        counts[state]++;
      }
    }
    return counts;
  }

  async listFinished({
    queue,
    state,
    timeMs,
    offset,
    limit,
    omitsDead,
  }: QueueRequest<"listFinished">): Promise<JobList> {
    const stored = this.#queue(queue);
    const isKept = this.#keptFilter(stored, omitsDead);
    const prefix = `["${state}"`;
    const all = [...(stored.control?.notes.finished.all ?? [])];
    await pace(all.length * NOTE_BYTES);
    const last = { timeMs, offset };
    const failed = state === "failed" ? stored.control?.failed.after(last, limit + 1) : [];
    const found = all
      .filter(([each, note]) => note.text.startsWith(prefix) && isKept(each, note))
      .map(([each, note]): Finished | Failure => ({ offset: each, ...note }))
      .filter((each) => newestFirst(last, each) < 0)
      .concat(failed ?? [])
      .toSorted(newestFirst);
    const failures = new FailureReader(this.#group);
    const jobs: ListedJob[] = [];
    let bytes = 0;
    let at = 0;
    while (at < found.length && jobs.length < limit && bytes < LIST_BYTES) {
      const part = found.slice(at, at + Math.min(READ_JOBS, limit - jobs.length));
      const read = await this.#read(stored, part, failures);
      for (const each of part) {
        const job = read.get(each.offset);
        if (bytes < LIST_BYTES) {
          at++;
          jobs.push(...(job === undefined ? [] : [job]));
          bytes +=
            (job?.batch.length ?? 0) + (job?.result?.length ?? 0) + (job?.lastError?.length ?? 0);
        }
      }
    }
    return { jobs, nextOffset: found[at]?.offset ?? null };
  }

  async findFinished(wanted: QueueRequest<"findFinished">): Promise<JobList> {
    const { queue } = wanted;
    const offset =
      "id" in wanted
        ? (await this.#index.findFinished({ queue, id: Buffer.from(wanted.id, "base64") }))?.offset
        : wanted.offset;
    const stored = this.#queue(queue);
    const at = offset ?? -1;
    const note = stored.control?.notes.finished.all.get(at);
    const isKept = note !== undefined && this.#keptFilter(stored, wanted.omitsDead)(at, note);
    const job = isKept ? { offset: at, ...note } : stored.control?.failed.get(at);
    const read = await this.#read(stored, job ? [job] : [], new FailureReader(this.#group));
    return { jobs: [...read.values()], nextOffset: null };
  }

  #queue(name: string): WorkQueue {
    const stored = this.#partition.state.queues.all.get(name);
    return stored === undefined || isTentative(stored) ? newQueue([]) : stored;
  }

  /** Notes are evicted only when the queue changes. */
  #keptFilter(
    { control }: WorkQueue,
    omitsDead: boolean | undefined,
  ): (offset: number, note: JobNote) => boolean {
    const oldestMs = this.#partition.timeMs() - (control?.settings.keepFinishedMs ?? -Infinity);
    const { startOffset } = this.#partition.state;
    return (offset, { timeMs, text }) =>
      offset >= startOffset &&
      timeMs >= oldestMs &&
      !(omitsDead === true && text.startsWith('["failed"'));
  }

  /** Leaves out the jobs whose messages were deleted. */
  async #read(
    { control }: WorkQueue,
    found: readonly (Finished | Failure)[],
    failures: FailureReader,
  ): Promise<Map<number, ListedJob>> {
    const jobs = new Map<number, ListedJob>();
    for (const job of found.toSorted((a, b) => a.offset - b.offset)) {
      const { offset, timeMs } = job;
      const batch = await this.#index.pick(offset);
      const [state, tries, lastError, durationMs] =
        "text" in job ? (JSON.parse(job.text) as Ending) : endingOf(await failures.read(job));
      const result = control?.notes.result.all.get(offset)?.text;
      if (batch !== null) {
        jobs.set(offset, {
          offset,
          state,
          tries,
          dueMs: timeMs,
          lastError,
          progress: null,
          result,
          durationMs,
          batch,
        });
      }
    }
    return jobs;
  }

  /** Resolves with what `read` returns, as soon as that is news, or else after some seconds or a change of leadership. */
  #await<T>(read: () => T, isNews: (reply: T) => boolean, pauseMs: number = 0): Promise<T> {
    const { waiters } = this.#partition;
    return new Promise((resolve) => {
      let pause: NodeJS.Timeout | undefined;
      const onChange = (): void => {
        if (pauseMs === 0) {
          check();
        } else {
          pause = setTimeout(check, pauseMs).unref();
        }
      };
      const check = (isOver = false): void => {
        const reply = read();
        if (isOver || isNews(reply) || !this.#partition.isLeading) {
          clearTimeout(timer);
          clearTimeout(pause);
          waiters.delete(onChange);
          resolve(reply);
        } else {
          waiters.add(onChange);
        }
      };
      const timer = setTimeout(check, WAIT_MS, true).unref();
      check();
    });
  }

  #resultReader(name: string): (offset: number) => Outcome {
    const { startOffset, nextOffset } = this.#partition.state;
    const queue = this.#queue(name);
    const { open, canceled, control } = queue;
    const ranges = new RangePlan(queue, null);
    return (offset) => {
      const note = control?.notes.result.all.get(offset);
      if (control !== null && note !== undefined) {
        const isExpired =
          note.timeMs + resultRetentionOf(control.settings) < this.#partition.timeMs();
        return { isFinished: true, result: isExpired ? null : note.text, progress: null };
      }
      const isUnfinished =
        offset >= queue.nextOffset
          ? offset >= startOffset && offset < nextOffset && !canceled.has(offset)
          : open.has(offset) ||
            control?.waiting.has(offset) === true ||
            ranges.idOf(offset) !== null;
      const progress = control?.notes.progress.all.get(offset)?.text ?? null;
      const failure = isUnfinished ? undefined : control?.failed.get(offset);
      return { isFinished: !isUnfinished, result: null, progress, failure };
    };
  }
}

function endingOf({ tries, error, durationMs }: FailureDetails): Ending {
  return ["failed", tries, error, durationMs];
}
