import { setTimeout as sleep } from "node:timers/promises";
import { definedFields, is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import { MqCommand } from "../../command/numbers.ts";
import {
  decodeJobList,
  FINISHED_STATES,
  MAX_PAGE,
  SETTINGS_RULES,
  type CountDetails,
  type JobSpan,
  type FinishedState,
  type ListedJob,
  type ResultReply,
  type QueueFields,
  type QueueReply,
  type QueueSettings,
  limitsOf,
} from "../../command/queue.ts";
import { JOB_STATES } from "../../command/work.ts";
import type { Delivery } from "../../delivery.ts";
import { checker, MqError } from "../../errors.ts";
import { historyName, historyTermOf, offsetsFrom } from "../../history.ts";
import { required } from "../../required.ts";
import { resolveOptions } from "../check-options.ts";
import { MessageReader } from "../consumer/read-messages.ts";
import type { DeadLetterFilter, DeadLetters } from "../dead-letters.ts";
import { isOutage } from "../outage.ts";
import { JOB_ID, type QueueJobs } from "../queue-jobs.ts";
import { JobHistory, nameOf, partitionsOf, positionOf } from "./job-history.ts";
import {
  ANY_JOB_STATES,
  deadInfo,
  historyOf,
  parseNote,
  listedInfo,
  type JobInfo,
  type JobRef,
  type JobState,
} from "./job-info.ts";
import {
  changeAll,
  JOB_CALL,
  outcomeUnknown,
  SINGLE_CALL,
  type QueueCalls,
} from "./queue-calls.ts";
import type { QueueSender } from "./queue-sender.ts";
import type { ResultPolls } from "./result-polls.ts";

/** Options of a queue handle. */
export interface QueueOptions {
  /** The topic with the queue's dead jobs. Default: the one that its workers use. */
  readonly deadLetterTopic?: string | undefined;
}

/** The settings of a queue and its jobs by state. Finished jobs count while the queue keeps them. */
export interface QueueStatus extends QueueSettings, Readonly<CountDetails> {
  /** True if every partition is paused. */
  readonly isPaused: boolean;
  readonly deadLetterTopic: string | null;
  readonly waiting: number;
  readonly delayed: number;
  readonly running: number;
  readonly retrying: number;
}

/** Options of `JobQueue.list`. */
export interface ListJobsOptions {
  /** The most jobs in the page, up to 1000. Default 100. */
  readonly limit?: number | undefined;
  /** The `cursor` of the previous page. Default: none. */
  readonly cursor?: string | null | undefined;
}

/** Finished jobs are sorted by their end, newest first. Other jobs are in the order of their partitions and offsets. */
export interface JobPage<Info = JobInfo> {
  readonly jobs: Info[];
  /** Continues the list, or is null at its end. The last page can be empty. */
  readonly cursor: string | null;
}

/** Options of `JobQueue.result`. */
export interface ResultOptions {
  /** Ends the wait, but not the job. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the job's progress. It skips values that change faster than the client can ask. */
  readonly onProgress?: ((progress: unknown) => void) | undefined;
}

/** What a handle uses of its client. */
export interface QueueParts {
  readonly calls: QueueCalls;
  readonly codecs: BatchCodecs;
  readonly jobs: QueueJobs;
  readonly deadLetters: DeadLetters;
  readonly results: ResultPolls;
  /** The handles of one queue share it, so that a new handle needs no request before it sends. */
  sender(): QueueSender;
}

const POSITION = { partition: is.integer(0), offset: is.integer(0) };
const REF = { job: is.shape({ ...POSITION, deadLetter: is.optional(is.shape(POSITION)) }) };
const CURSOR = /^(\d{1,5})\/(\d{1,15})(\/\d{1,15})?$/;
const LIST_RULES = {
  limit: is.integer(1, MAX_PAGE),
  cursor: is.nullable(is.matching("the cursor of a page", (text: string) => CURSOR.test(text))),
};
const RESULT_RULES = {
  signal: is.signal,
  onProgress: is.func,
};
const NO_SETTINGS: { [K in keyof Required<QueueSettings>]: QueueSettings[K] | undefined } = {
  concurrency: undefined,
  rate: undefined,
  keyConcurrency: undefined,
  resultRetentionMs: undefined,
  keepFinishedMs: undefined,
};
const RETRY_MS = 500;

/**
 * Inspects and controls one work queue. A job is named by its position, or by its id. Changes require
 * feature level 3. A change rejects with DT_RAFT_OUTCOME_UNKNOWN if it cannot tell its effect, and with
 * DT_MQ_QUEUE_UNKNOWN if the topic has queues, but not this one. Reads do not check the name: a queue that does not exist yet
 * shows the jobs that it would start with, which are all messages of the topic.
 */
export class JobQueue<Info extends JobInfo = JobInfo, Result = unknown> {
  readonly topic: string;
  readonly name: string;
  readonly #parts: QueueParts;
  readonly #calls: QueueCalls;
  readonly #history: JobHistory;
  readonly #deadLetterTopic: string | null;
  readonly #complete: (job: JobInfo) => Info | Promise<Info>;

  /** The check of the name that all calls of `result` share. */
  #checked: Promise<unknown> | null = null;

  constructor(
    parts: QueueParts,
    options: QueueOptions,
    complete: (job: JobInfo) => Info | Promise<Info>,
  ) {
    const { topic, queue } = parts.calls;
    this.topic = topic;
    this.name = queue;
    this.#parts = parts;
    this.#complete = complete;
    const { deadLetterTopic } = resolveOptions(
      options,
      { deadLetterTopic: null as string | null },
      { deadLetterTopic: is.string },
      { queue, topics: [topic] },
    );
    this.#deadLetterTopic = deadLetterTopic;
    this.#calls = parts.calls;
    this.#history = new JobHistory(this.#calls, (partition, job) => this.#toInfo(partition, job));
  }

  /** Makes this handle count, list and find a dead job only as `dead`, and not as `failed` too. @internal */
  omitDeadFromFailed(): this {
    this.#history.omitsDead = true;
    return this;
  }

  /**
   * Returns the queue's settings and its numbers of jobs. While the config group is unavailable, it counts the partitions that this
   * client knows, and `isExact` is false.
   */
  async status(): Promise<QueueStatus> {
    const { groupIds, isCurrent } = await this.#calls.latest();
    const { omitsDead } = this.#history;
    const all = await this.#askStatus(groupIds, { isDetailed: true, omitsDead });
    const counts = { waiting: 0, delayed: 0, running: 0, retrying: 0 };
    const details = { completed: 0, failed: 0, canceled: 0, isExact: isCurrent };
    for (const each of all) {
      JOB_STATES.forEach((state) => (counts[state] += each.counts[state]));
      FINISHED_STATES.forEach((state) => (details[state] += each.details?.[state] ?? 0));
      details.isExact &&= each.details?.isExact === true;
    }
    const limits = { ...limitsOf(required(all[0], "the status of partition 0").settings) };
    // A limit holds only if every partition enforces it. One that has started empty may not.
    for (const name of ["concurrency", "rate", "keyConcurrency"] as const) {
      if (all.some(({ settings }) => settings[name] === null)) {
        limits[name] = null;
      }
    }
    return {
      ...limits,
      isPaused: all.every(({ settings }) => settings.isPaused),
      deadLetterTopic: this.#deadLetterTopic ?? deadLetterTopicOf(all),
      ...counts,
      ...details,
    };
  }

  #askStatus(
    groupIds: readonly number[],
    wanted: QueueFields<"status">,
  ): Promise<QueueReply<"status">[]> {
    return Promise.all(groupIds.map((id) => this.#calls.call(id, "status", wanted)));
  }

  /**
   * Returns a page of the jobs in a state. It is no snapshot: jobs change their state while it is read.
   * Completed and canceled jobs need the setting `keepFinishedMs`.
   */
  async list(state: JobState, options: ListJobsOptions = {}): Promise<JobPage<Info>> {
    checker.check({ state }, { state: is.oneOf(...ANY_JOB_STATES) });
    const defaults = { limit: 100, cursor: null as string | null };
    const { limit, cursor } = resolveOptions(options, defaults, LIST_RULES);
    const page = await (isFinished(state)
      ? this.#history.list(state, limit, cursor)
      : this.#listInOrder(state, limit, cursor));
    const jobs = await Promise.all(page.jobs.map(async (job) => this.#complete(job)));
    return { jobs, cursor: page.cursor };
  }

  async #listInOrder(
    state: Exclude<JobState, FinishedState>,
    limit: number,
    cursor: string | null,
  ): Promise<JobPage> {
    let [partition = 0, offset = 0] = cursor?.split("/").map(Number) ?? [];
    const topic = state === "dead" ? await this.#findDeadLetterTopic() : this.topic;
    const { length } = topic === null ? [] : await this.#calls.groupIds(topic);
    const jobs: JobInfo[] = [];
    while (topic !== null && partition < length && jobs.length < limit) {
      const left = limit - jobs.length;
      const page = await (state === "dead"
        ? this.#listDead(topic, { partition, startOffset: offset }, left)
        : this.#listUnfinished(partition, { states: [state], offset, endOffset: null }, left));
      jobs.push(...page.jobs);
      partition += Number(page.nextOffset === null);
      offset = page.nextOffset ?? 0;
    }
    return {
      jobs,
      cursor: partition < length ? `${partition}/${offset}` : null,
    };
  }

  /**
   * Returns a job in any state, or null. A completed or canceled job needs the setting `keepFinishedMs`. An id names the oldest
   * unfinished job that has it, or else the newest one. A failed job whose id was used again has only its position.
   */
  async get(job: JobRef | string): Promise<Info | null> {
    let found = await this.#withRef(job, (ref) => this.#find(ref));
    if (found === null && (typeof job === "string" || job.deadLetter === undefined)) {
      found = await this.#history.find(job);
    }
    return found && this.#complete(found);
  }

  /**
   * Waits until a job that was sent with `keepResult` has finished, and resolves with what its handler has returned.
   * Rejects with DT_MQ_JOB_FAILED, DT_MQ_JOB_GONE or DT_MQ_RESULT_INVALID. It keeps waiting while the cluster is unavailable.
   */
  async result(job: JobRef, options: ResultOptions = {}): Promise<Result> {
    checker.check({ job }, REF);
    const defaults: ResultOptions = { signal: undefined, onProgress: undefined };
    const { signal, onProgress } = resolveOptions(options, defaults, RESULT_RULES);
    let groupId: number | undefined;
    let polls = 0;
    for (let progress: string | null = null; ;) {
      // A misspelt queue would wait forever. Only a slow job pays for the check.
      const checked = ++polls === 2 ? this.#checkOnce() : Promise.resolve();
      const wanted: Parameters<ResultPolls["poll"]>[2] = { ...positionOf(job), progress };
      const reply: ResultReply | null = await checked
        .then(async () => {
          groupId ??= await this.#calls.groupOf(job.partition);
          return job.deadLetter !== undefined
            ? this.#resultOfDead(job)
            : this.#parts.results.poll(this.#calls, groupId, wanted, signal);
        })
        .catch((error: unknown) => {
          const isFinal = !isOutage(error) || this.#calls.isClosed;
          // A failed lookup of the partition takes precedence over the signal.
          if (groupId !== undefined || !isFinal) {
            signal?.throwIfAborted();
          }
          if (isFinal) {
            throw error;
          }
          return sleep(RETRY_MS, null);
        });
      if (reply?.isFinished === true) {
        return valueOf(reply.result) as Result;
      }
      if (reply !== null && reply.progress !== progress) {
        ({ progress } = reply);
        onProgress?.(parseNote(progress));
      }
    }
  }

  /**
   * Makes a waiting, delayed or retrying job the next one of its partition. A pause and the limits still apply. Resolves with
   * false if the job is running or finished. Due retries still start first.
   */
  async runNow(job: JobRef | string): Promise<boolean> {
    return this.#changeJob("runNow", await this.#refOf(job));
  }

  /**
   * Makes a failed job wait again at its position, with all of its attempts. A dead job returns with a new position. For an
   * unfinished job, it is `runNow`. Resolves with false for a failed unique job while an unfinished job has its id, and for a
   * debounced job if the topic has a later version of it.
   */
  async retry(job: JobRef | string): Promise<boolean> {
    const ref = await this.#refOf(job);
    const kept = ref ?? (await this.#history.find(job));
    if (kept !== null && kept.deadLetter === undefined) {
      if (await this.#changeJob("runNow", kept, true)) {
        return true;
      }
      // The history also calls a dead job failed.
      if (ref !== null && !("state" in ref && ref.state === "failed")) {
        return false;
      }
    }
    const topic = await this.#findDeadLetterTopic();
    if (topic === null || (ref !== null && (await this.#isLost(ref, topic)))) {
      return false;
    }
    const own = { fromTopic: this.topic, queue: this.name };
    const letter =
      ref && (ref.deadLetter ?? (await this.#parts.deadLetters.positionOf(topic, own, ref)));
    const which = typeof job === "string" ? { id: job } : letter && spanOf(letter);
    return which !== null && (await this.#parts.deadLetters.retry(topic, { ...which, ...own })) > 0;
  }

  /**
   * Removes an unfinished job, even a running one. Its `job.signal` aborts in the process of its worker, and it is not retried. It stays
   * `running` until its handler has ended. Resolves with false if the job is finished, or its dead letter is being written.
   */
  async cancel(job: JobRef | string): Promise<boolean> {
    checker.check({ job }, typeof job === "string" ? { job: JOB_ID } : REF);
    await this.#checkName(MqCommand.changeJobs);
    if (typeof job !== "string" && job.deadLetter !== undefined) {
      return false;
    }
    const groupIds = (await partitionsOf(this.#calls, job)).map(([, groupId]) => groupId);
    return changeAll(MqCommand.changeJobs, groupIds, async (id, options) => {
      const { count } = await this.#calls.call(id, "cancel", nameOf(job), options);
      return count;
    });
  }

  /** Removes a job and frees its id. Resolves with false if the job is running, completed or canceled. The message stays in the topic. */
  async remove(job: JobRef | string): Promise<boolean> {
    if (typeof job === "string") {
      await this.#checkName(MqCommand.changeJobs);
      return this.#parts.jobs.cancel(this.topic, this.name, job);
    }
    checker.check({ job }, REF);
    if (job.deadLetter === undefined) {
      return this.#changeJob("remove", job);
    }
    const dead = await this.#find(job);
    return dead !== null && this.#parts.deadLetters.remove(dead.message);
  }

  /** No job starts after this has resolved, until `resume`. Running jobs continue, and senders can add more. */
  async pause(): Promise<void> {
    await this.#calls.configure(await this.#allPartitions(), { isPaused: true });
  }

  /** Ends a pause. */
  async resume(): Promise<void> {
    await this.#calls.configure(await this.#allPartitions(), { isPaused: false });
  }

  /**
   * Removes the jobs in these states, and resolves with their number. Jobs that arrive meanwhile may stay.
   * After a failure, call it again. By default, it removes the waiting jobs.
   */
  async drain(
    states: readonly ("waiting" | "delayed" | "retrying" | "failed")[] = ["waiting"],
  ): Promise<number> {
    checker.check(
      { states },
      { states: is.arrayOf(is.oneOf("waiting", "delayed", "retrying", "failed")) },
    );
    let count = 0;
    try {
      for (const groupId of await this.#allPartitions()) {
        let span: JobSpan | null = { states: [...new Set(states)], offset: 0, endOffset: null };
        while (span !== null) {
          const page: QueueReply<"drain"> = await this.#calls.call(
            groupId,
            "drain",
            span,
            SINGLE_CALL,
          );
          const { nextOffset: offset, endOffset } = page;
          count += page.count;
          span = offset === null ? null : { states: span.states, offset, endOffset };
        }
      }
    } catch (error) {
      throw count > 0 ? outcomeUnknown(MqCommand.manageQueue, error) : error;
    }
    return count;
  }

  /**
   * Changes the given settings for all workers, and creates the queue if necessary. `concurrency` and
   * `rate.max` must be at least the number of partitions. Added partitions receive the settings and a pause.
   * They can move keys and ids, so let the queue empty before you add them. A running worker finds them within a minute.
   */
  async configure(settings: Partial<QueueSettings>): Promise<void> {
    const change = definedFields(resolveOptions(settings, NO_SETTINGS, SETTINGS_RULES));
    const groupIds = await this.#calls.groupIds();
    const share = is.nullable(
      is.matching(
        `at least ${groupIds.length}, the number of partitions`,
        (limit: number) => limit >= groupIds.length,
      ),
    );
    checker.check(
      { concurrency: change.concurrency, "rate.max": change.rate?.max },
      { concurrency: share, "rate.max": share },
    );
    await this.#calls.configure(groupIds, change);
  }

  async #changeJob(op: "runNow" | "remove", job: JobRef | null, isRetry?: true): Promise<boolean> {
    await this.#checkName(MqCommand.changeJobs);
    if (job === null || job.deadLetter !== undefined) {
      return false;
    }
    const groupIds = [await this.#calls.groupOf(job.partition)];
    return changeAll(MqCommand.changeJobs, groupIds, async (id, options) => {
      const { count } = await this.#calls.call(id, op, { ...positionOf(job), isRetry }, options);
      return count;
    });
  }

  /** Checks the name before a change to all partitions, and resolves with them. */
  async #allPartitions(): Promise<readonly number[]> {
    const groupIds = await this.#calls.groupIds();
    await this.#checkName(MqCommand.manageQueue, groupIds);
    return groupIds;
  }

  async #checkName(command: number, given?: readonly number[]): Promise<void> {
    const groupIds = given ?? (await this.#calls.latest()).groupIds;
    if (await this.#calls.isUnknown(command, groupIds)) {
      throw new MqError({ code: "DT_MQ_QUEUE_UNKNOWN", topic: this.topic, queue: this.name });
    }
  }

  #checkOnce(): Promise<unknown> {
    this.#checked ??= this.#checkName(MqCommand.inspectQueue).finally(() => (this.#checked = null));
    return this.#checked;
  }

  /** Repeats `use` while it returns null because another job has taken the id since it was looked up. */
  async #withRef<T>(
    job: JobRef | string,
    use: (ref: JobRef) => Promise<T | null>,
  ): Promise<T | null> {
    for (let ref = await this.#refOf(job); ref !== null;) {
      const result = await use(ref);
      if (result !== null) {
        return result;
      }
      const next = await this.#refOf(job);
      ref = next?.offset === ref.offset ? null : next;
    }
    return null;
  }

  async #refOf(job: JobRef | string): Promise<JobRef | null> {
    if (typeof job === "string") {
      return (await this.#parts.jobs.find(this.topic, this.name, job))?.message ?? null;
    }
    checker.check({ job }, REF);
    return job;
  }

  /** A dead job's handle lacks the history of its own offset, which may name another job by now. */
  async #resultOfDead(job: JobRef): Promise<ResultReply> {
    const dead = await this.#find(job);
    const result = dead && JSON.stringify({ error: dead.lastError });
    return { isFinished: true, result, progress: null };
  }

  /** Whether a dead or failed job was lost with an earlier history. For other jobs, the leader checks that in each request. */
  async #isLost(job: JobRef, deadLetterTopic: string): Promise<boolean> {
    const history = historyOf(job);
    if (history === undefined) {
      return false;
    }
    const { partition, offset } = job.deadLetter ?? job;
    const topic = job.deadLetter === undefined ? this.topic : deadLetterTopic;
    const { groupId, histories } = await this.#parts.deadLetters.historiesOf(topic, partition);
    return offsetsFrom(history, groupId, histories)(offset) !== offset;
  }

  async #find(job: JobRef): Promise<JobInfo | null> {
    const { partition, offset, deadLetter } = job;
    if (deadLetter === undefined) {
      const span = { states: JOB_STATES, ...positionOf(job), endOffset: offset + 1 };
      return (await this.#listUnfinished(partition, span, 1)).jobs[0] ?? null;
    }
    const topic = await this.#findDeadLetterTopic();
    if (topic === null || (await this.#isLost(job, topic))) {
      return null;
    }
    return (await this.#listDead(topic, spanOf(deadLetter), 1)).jobs[0] ?? null;
  }

  async #findDeadLetterTopic(): Promise<string | null> {
    return (
      this.#deadLetterTopic ??
      deadLetterTopicOf(await this.#askStatus(await this.#calls.groupIds(), {}))
    );
  }

  async #listUnfinished(partition: number, span: JobSpan, limit: number): Promise<PartitionPage> {
    const groupId = await this.#calls.groupOf(partition);
    const page = await this.#calls.call(
      groupId,
      "list",
      { ...span, limit },
      JOB_CALL,
      decodeJobList,
    );
    return {
      jobs: page.jobs.map((job) => this.#toInfo(partition, job)),
      nextOffset: page.nextOffset,
    };
  }

  #toInfo(partition: number, job: ListedJob): JobInfo {
    const source = { topic: this.topic, partition };
    const [message] = new MessageReader(source, job.batch, job.offset, this.#parts.codecs).next();
    if (message === undefined) {
      throw new MqError({ code: "DT_MQ_BAD_REPLY" });
    }
    return listedInfo(job, message);
  }

  async #listDead(topic: string, span: DeadSpan, limit: number): Promise<PartitionPage> {
    const jobs: JobInfo[] = [];
    const filter = { ...span, fromTopic: this.topic, queue: this.name };
    const { groupId, histories } = await this.#parts.deadLetters.historiesOf(topic, span.partition);
    const history = historyName(groupId, historyTermOf(histories));
    for await (const letter of this.#parts.deadLetters.list(topic, filter)) {
      if (jobs.push(deadInfo(letter, history)) === limit) {
        return { jobs, nextOffset: letter.message.offset + 1 };
      }
    }
    return { jobs, nextOffset: null };
  }
}

type DeadSpan = DeadLetterFilter & { readonly partition: number };

interface PartitionPage {
  readonly jobs: readonly JobInfo[];
  readonly nextOffset: number | null;
}

function deadLetterTopicOf(all: readonly QueueReply<"status">[]): string | null {
  return all.map(({ settings }) => settings.deadLetterTopic).find((name) => name !== null) ?? null;
}

function spanOf({ partition, offset }: Delivery): DeadSpan {
  return { partition, startOffset: offset, endOffset: offset + 1 };
}

function isFinished(state: JobState): state is FinishedState {
  return FINISHED_STATES.some((each) => each === state);
}

function valueOf(result: string | null): unknown {
  if (result === null) {
    throw new MqError({ code: "DT_MQ_JOB_GONE" });
  }
  const { value, error, isCompleted } = (parseNote(result) ?? {}) as {
    value?: unknown;
    error?: string;
    isCompleted?: true;
  };
  if (error !== undefined) {
    throw new MqError({
      code: isCompleted === true ? "DT_MQ_RESULT_INVALID" : "DT_MQ_JOB_FAILED",
      reason: error,
    });
  }
  return value;
}
