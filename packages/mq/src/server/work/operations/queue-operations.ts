import type { IncomingRequest } from "@dt/rpc";
import { FAILED_JOBS_LEVEL } from "../../../command/numbers.ts";
import {
  DEFAULT_SETTINGS,
  encodeJobList,
  type JobList,
  type JobSpan,
  type ListedJob,
  type QueueReply,
  type QueueRequest,
} from "../../../command/queue.ts";
import { JOB_STATES, type JobStatus } from "../../../command/work.ts";
import { encodeJson } from "../../../group/group-request.ts";
import { historyName, historyTermOf, offsetsFrom } from "../../../history.ts";
import type { Failure } from "../../../partition/failed-jobs.ts";
import {
  isReserved,
  isTentative,
  MAX_QUEUES,
  newQueue,
  RETRIED_QUEUE,
  type WorkQueue,
} from "../../../partition/work-queues.ts";
import type { PartitionGroup } from "../../partition-group.ts";
import { noteEffect } from "../../request-effect.ts";
import { pace, reserve } from "../../resources.ts";
import type { ServedPartition } from "../../served-partition.ts";
import { DelayedJobs } from "./delayed-jobs.ts";
import { FailureReader } from "./failure-reader.ts";
import type { JobIndex } from "./job-index.ts";
import { NO_KEY } from "../plan/job-lanes.ts";
import { JobOutcomes, LIST_BYTES } from "./job-outcomes.ts";
import type { OpenBatch } from "../dispatch/open-batch.ts";
import type { ChangeRequest } from "../dispatch/queue-dispatcher.ts";
import { candidates, stateOf } from "../plan/unfinished-jobs.ts";
import { WorkPlan, type JobMessage } from "../plan/work-plan.ts";

/** The number of messages that one request reads. Their removal fits into one log entry. */
const MAX_SCANNED = 5000;
/** No more batches are opened for a request after this many bytes. */
const MAX_OPENED_BYTES = 32 << 20;
/** The work of checking one message, for `pace`. */
const MESSAGE_BYTES = 256;

type ChangeOp =
  | "prepare"
  | "prepareDebounce"
  | "duplicates"
  | "runNow"
  | "remove"
  | "cancel"
  | "cancelAhead"
  | "configure"
  | "drain";

/** Receives a job, and returns whether to continue. */
type Visit = (message: JobMessage, status: ScannedStatus, batch: OpenBatch) => boolean;

/** Only the log has the tries of a failed job. */
const FAILED = { state: "failed", tries: 0, dueMs: 0 } as const;
type ScannedStatus = JobStatus | typeof FAILED;

interface FoundJob {
  readonly message: JobMessage;
  readonly key: number;
  readonly id: Buffer | null;
}

/** Serves the requests of queue handles on a leader that has confirmed its state. */
export class QueueOperations {
  readonly #partition: ServedPartition;
  readonly #group: PartitionGroup;
  readonly #index: JobIndex;
  readonly #outcomes: JobOutcomes;
  readonly #dispatch: (request: IncomingRequest, change: ChangeRequest) => void;

  constructor(
    partition: ServedPartition,
    group: PartitionGroup,
    index: JobIndex,
    dispatch: (request: IncomingRequest, change: ChangeRequest) => void,
  ) {
    this.#partition = partition;
    this.#group = group;
    this.#index = index;
    this.#outcomes = new JobOutcomes(partition, group, index);
    this.#dispatch = dispatch;
  }

  readonly serve = async (request: IncomingRequest, sent: QueueRequest): Promise<void> => {
    const wanted = this.#withoutLost(sent);
    switch (wanted.op) {
      case "probe":
        return request.reply(encodeJson, this.#probe(wanted.queue));
      case "status":
        return request.reply(
          encodeJson,
          wanted.isDetailed === true
            ? await this.#detailedStatus(wanted)
            : this.#status(wanted.queue),
        );
      case "countRetried":
        // They are stored as delayed jobs.
        return request.reply(encodeJson, this.#status(RETRIED_QUEUE).counts.delayed);
      case "results":
        return request.reply(encodeJson, await this.#outcomes.awaitResults(wanted));
      case "canceled":
        return request.reply(encodeJson, await this.#outcomes.awaitCanceled(wanted));
      case "findFinished":
        return this.#replyJobs(request, await this.#outcomes.findFinished(wanted));
      case "superseded": {
        const id = Buffer.from(wanted.id, "base64");
        return request.reply(encodeJson, await this.#index.hasUniqueAfter(id, wanted.offset));
      }
      case "listFinished": {
        using _memory = await reserve(LIST_BYTES);
        return this.#replyJobs(request, await this.#outcomes.listFinished(wanted));
      }
      case "list": {
        using _memory = await reserve(LIST_BYTES);
        return this.#replyJobs(request, await this.#list(wanted));
      }
      default:
        return this.#dispatch(request, {
          queue: wanted.queue,
          ...(await this.#changeOf(request, wanted)),
        });
    }
  };

  /** The offset of a job that was lost with an earlier history must not name the job that has it now. */
  #withoutLost(wanted: QueueRequest): QueueRequest {
    if (wanted.op === "results") {
      const current = this.#offsetsOf(wanted);
      return { ...wanted, jobs: wanted.jobs.map(([offset, hash]) => [current(offset), hash]) };
    }
    return "offset" in wanted
      ? { ...wanted, offset: this.#offsetsOf(wanted)(wanted.offset) }
      : wanted;
  }

  #offsetsOf({ history }: QueueRequest): (offset: number) => number {
    return history === undefined
      ? (offset) => offset
      : offsetsFrom(history, this.#group.groupId, this.#partition.state.histories);
  }

  #replyJobs(request: IncomingRequest, { jobs, nextOffset }: JobList): void {
    const history = historyName(
      this.#group.groupId,
      historyTermOf(this.#partition.state.histories),
    );
    request.reply(encodeJobList, { jobs: jobs.map((job) => ({ ...job, history })), nextOffset });
  }

  /** A plan that is only read. */
  viewOf(queue: string): WorkPlan {
    const { startOffset, marks } = this.#partition.state;
    const address = { groupId: this.#group.groupId, queue };
    return new WorkPlan(this.#stored(queue), startOffset, this.#partition.timeMs(), marks, address);
  }

  #stored(name: string): WorkQueue | undefined {
    return this.#partition.state.queues.all.get(name);
  }

  async #changeOf(
    request: IncomingRequest,
    wanted: QueueRequest<ChangeOp>,
  ): Promise<Omit<ChangeRequest, "queue">> {
    const { queue } = wanted;
    switch (wanted.op) {
      case "prepare":
      case "prepareDebounce":
        return {
          needsIndex: wanted.op === "prepareDebounce" || wanted.isIndexed,
          change: (plan) => {
            plan.configure({});
            return () => ({ tags: this.#stored(queue)?.tags });
          },
        };
      case "configure":
        return {
          needsIndex: false,
          change(plan) {
            plan.configure(wanted.settings);
            return () => plan.control.settings;
          },
        };
      case "cancel": {
        const messages =
          "id" in wanted
            ? await this.#index.find({ queue, id: Buffer.from(wanted.id, "base64") })
            : (await this.#at(request, queue, wanted.offset)).map(({ message }) => message);
        const change: ChangeRequest["change"] = (plan) =>
          counted(plan.cancel("id" in wanted ? plan.withLatest(messages) : messages, true));
        return { needsIndex: false, change };
      }
      case "duplicates":
        return { needsIndex: true, change: () => () => this.#duplicates(wanted) };
      case "cancelAhead": {
        const id = Buffer.from(wanted.id, "base64");
        const { all } = this.#partition.state.queues;
        const hasRoom = all.has(queue) || all.size < MAX_QUEUES;
        const messages = hasRoom ? await this.#index.find({ queue, id }) : [];
        const change: ChangeRequest["change"] = (plan) => {
          plan.makeTentative();
          return counted(plan.cancel(messages));
        };
        return { needsIndex: false, change };
      }
      case "drain":
        return this.#drain(wanted);
      default: {
        const { offset } = wanted;
        const found = await this.#at(request, queue, offset);
        const failure = this.#stored(queue)?.control?.failed.get(offset);
        if (failure && found[0] && wanted.op === "runNow" && wanted.isRetry === true) {
          return this.#retry(found[0], failure);
        }
        // Only an indexed queue can pass its unread messages.
        const needsIndex =
          wanted.op === "runNow" && found.length > 0 && offset >= this.viewOf(queue).nextOffset;
        const change: ChangeRequest["change"] = (plan) => {
          if (wanted.op === "remove") {
            return counted(
              remove(
                plan,
                found.map(({ message }) => message),
              ),
            );
          }
          const usesKeys = plan.lanes?.usesKeys === true;
          const moved = found.filter(({ message, key }) =>
            plan.runNow(message, usesKeys ? key : NO_KEY),
          );
          return counted(moved.length);
        };
        return { needsIndex, change };
      }
    }
  }

  /** A debounced job stays failed if the topic has a later version of it. */
  async #retry(
    { message, key, id }: FoundJob,
    failure: Failure,
  ): Promise<Omit<ChangeRequest, "queue">> {
    const { offset, headers } = message;
    const { deliveries } = await new FailureReader(this.#group).read(failure);
    const isSuperseded =
      headers.unique === "debounce" &&
      id !== null &&
      (await this.#index.hasUniqueAfter(id, offset));
    const change: ChangeRequest["change"] = (plan) => {
      const job = { ...message, key: plan.lanes?.usesKeys === true ? key : NO_KEY };
      const isRetried = !isSuperseded && plan.retry(job, deliveries);
      // A trim may precede the plan in the log.
      return () => ({ count: Number(isRetried && offset >= this.#partition.state.startOffset) });
    };
    return { needsIndex: false, change };
  }

  /** The unfinished or failed job at an offset, or none. */
  async #at(request: IncomingRequest, queue: string, offset: number): Promise<FoundJob[]> {
    const found: FoundJob[] = [];
    await this.#scan(
      queue,
      { states: [...JOB_STATES, "failed"], offset, endOffset: offset + 1 },
      (message, _, batch) => {
        const id = batch.idOf(offset);
        found.push({ message, key: batch.keyOf(offset), id: id && Buffer.from(id) });
        return false;
      },
    );
    noteEffect(request, { id: found[0]?.id });
    return found;
  }

  async #drain(wanted: QueueRequest<"drain">): Promise<Omit<ChangeRequest, "queue">> {
    const { queue, states } = wanted;
    const endOffset = wanted.endOffset ?? this.#partition.state.nextOffset;
    const found: JobMessage[] = [];
    const nextOffset = await this.#scan(queue, { ...wanted, endOffset }, (message) => {
      found.push(message);
      return true;
    });
    return {
      // There is a limit for canceled messages that are unread.
      needsIndex: (found.at(-1)?.offset ?? -1) >= this.viewOf(queue).nextOffset,
      change(plan) {
        const jobs = found.filter((job) =>
          states.includes(statusOf(plan, job)?.state ?? "running"),
        );
        const count = remove(plan, jobs);
        return count === null ? null : () => ({ count, nextOffset, endOffset });
      },
    };
  }

  #probe(name: string): QueueReply<"probe"> {
    const all = [...this.#partition.state.queues.all];
    const names = all.filter(([, queue]) => !isTentative(queue)).map(([each]) => each);
    const hasOthers = names.some((other) => other !== name && !isReserved(other));
    const keepsFailed = (this.#group.appliedLevel ?? 0) >= FAILED_JOBS_LEVEL;
    return { exists: names.includes(name), hasOthers, keepsFailed };
  }

  #status(name: string): QueueReply<"status"> {
    const { startOffset, nextOffset } = this.#partition.state;
    const queue = this.#stored(name) ?? newQueue([]);
    const unread = nextOffset - Math.max(queue.nextOffset, startOffset) - queue.canceled.size;
    const waiting = unread + (queue.control?.waiting.size ?? 0);
    const counts = { waiting, delayed: 0, running: 0, retrying: 0 };
    const nowMs = this.#partition.timeMs();
    queue.open.forEach((job) => counts[stateOf(job, nowMs)]++);
    queue.ranges.forEach(({ count }) => (counts.delayed += count));
    return { settings: queue.control?.settings ?? DEFAULT_SETTINGS, counts };
  }

  async #detailedStatus(wanted: QueueRequest<"status">): Promise<QueueReply<"status">> {
    const name = wanted.queue;
    const finished = await this.#outcomes.countFinished(wanted);
    const queue = this.#stored(name);
    const delayed = queue && DelayedJobs.of(queue);
    const isRead =
      delayed && (await this.#readDelayed(name, delayed, this.#partition.state.nextOffset));
    const { startOffset, nextOffset } = this.#partition.state;
    const isExact = isRead === true && delayed?.maySkip(startOffset, nextOffset) === false;
    const { settings, counts } = this.#status(name);
    const moved = delayed?.correction(startOffset, this.#partition.timeMs()) ?? 0;
    counts.delayed += moved;
    counts.waiting -= moved;
    return { settings, counts, details: { ...finished, isExact } };
  }

  /** See `DelayedJobs.update`. */
  #readDelayed(name: string, delayed: DelayedJobs, endOffset: number): Promise<boolean> {
    return delayed.update(endOffset, (offset, visit) =>
      this.#scan(
        name,
        { states: ["delayed"], offset, endOffset: null },
        (job, { dueMs }) => {
          visit(job.offset, dueMs);
          return true;
        },
        (message) => delayed.see(message),
      ),
    );
  }

  async #duplicates(wanted: QueueRequest<"duplicates">): Promise<QueueReply<"duplicates">> {
    const { queue, offsets } = wanted;
    const current = this.#offsetsOf(wanted);
    const isLost = offsets.some((offset) => current(offset) !== offset);
    const stored = isLost ? undefined : this.#stored(queue)?.control?.notes.duplicate;
    const notes = offsets.flatMap((offset) => {
      const note = stored?.all.get(offset);
      return note === undefined ? [] : [[offset, note.text] as const];
    });
    const floor = stored?.floor ?? Number.MAX_SAFE_INTEGER;
    const repetitions = notes.flatMap(([offset, text]) => (text === String(offset) ? offset : []));
    if (repetitions.length === 0) {
      return { notes, floor };
    }
    const originals = await this.#index.findOriginals(queue, repetitions);
    return { notes: notes.map(([at, text]) => [at, String(originals.get(at) ?? text)]), floor };
  }

  async #list(wanted: QueueRequest<"list">): Promise<JobList> {
    const { queue: name, states, offset: from } = wanted;
    const queue = this.#stored(name);
    if (
      queue &&
      from >= queue.nextOffset &&
      states.includes("delayed") &&
      !states.includes("waiting")
    ) {
      const endOffset = Math.min(from + 1, this.#partition.state.nextOffset);
      await this.#readDelayed(name, DelayedJobs.of(queue), endOffset);
    }
    const jobs: ListedJob[] = [];
    let bytes = 0;
    const nextOffset = await this.#scan(wanted.queue, wanted, ({ offset }, status, open) => {
      const notes = this.#stored(wanted.queue)?.control?.notes;
      const lastError = notes?.error.all.get(offset)?.text ?? null;
      const progress = notes?.progress.all.get(offset)?.text ?? null;
      const batch = open.pick([offset]);
      jobs.push({ ...status, offset, lastError, progress, batch });
      bytes += batch.length + (lastError?.length ?? 0) + (progress?.length ?? 0);
      return jobs.length < wanted.limit && bytes < LIST_BYTES;
    });
    return { jobs, nextOffset };
  }

  /**
   * Visits some of the span's jobs in order. Resolves with the offset at which to continue, or null at the end.
   * `see` receives every message that it reads, even one that is no job.
   */
  #scan(
    name: string,
    span: JobSpan,
    visit: Visit,
    see?: (message: JobMessage) => void,
  ): Promise<number | null> {
    return this.#index.read(async (finder) => {
      const { startOffset, nextOffset } = this.#partition.state;
      const endOffset = Math.min(span.endOffset ?? Infinity, nextOffset);
      const from = Math.max(span.offset, startOffset);
      const queue = this.#stored(name) ?? newQueue([]);
      let view = this.viewOf(name);
      const page = candidates(
        queue,
        span.states,
        from,
        endOffset,
        MAX_SCANNED,
        view.nowMs,
        DelayedJobs.find(queue),
      );
      let next = page.nextOffset;
      let batch = null as OpenBatch | null;
      let openedBytes = 0;
      for (const [at, offset] of page.offsets.entries()) {
        if (batch?.has(offset) !== true) {
          if (openedBytes >= MAX_OPENED_BYTES) {
            return offset;
          }
          batch = await finder.find(offset);
          openedBytes += batch?.cost ?? 0;
          const count = Math.min(page.offsets.length - at, (batch?.endOffset ?? offset) - offset);
          await pace(count * MESSAGE_BYTES);
          // The queue may have advanced meanwhile.
          if (view.nextOffset < (this.#stored(name)?.nextOffset ?? 0)) {
            view = this.viewOf(name);
          }
        }
        if (batch !== null) {
          const message = { offset, headers: batch.headersOf(offset) };
          see?.(message);
          const status = statusOf(view, message);
          if (
            status !== null &&
            span.states.includes(status.state) &&
            !visit(message, status, batch)
          ) {
            next = offset + 1;
            break;
          }
        }
      }
      return next < endOffset ? next : null;
    });
  }
}

function statusOf(plan: WorkPlan, message: JobMessage): ScannedStatus | null {
  return plan.statusOf(message) ?? (plan.control.isFailed(message.offset) ? FAILED : null);
}

/** Like `WorkPlan.cancel`, but also for failed jobs. */
function remove(plan: WorkPlan, messages: readonly JobMessage[]): number | null {
  const count = plan.cancel(messages);
  return count === null ? null : count + plan.removeFailed(messages);
}

function counted(count: number | null): ReturnType<ChangeRequest["change"]> {
  return count === null ? null : () => ({ count });
}
