import assert from "node:assert";
import type { JobHeaders } from "../../../batch/job-headers.ts";
import { MAX_AHEAD_MS } from "../../../batch/timestamp.ts";
import type { FinishedState, StoredSettings } from "../../../command/queue.ts";
import {
  MAX_PAUSE_MS,
  type GivenJob,
  type JobStatus,
  type SettledJob,
} from "../../../command/work.ts";
import type { OffsetIndex } from "../../../partition/offset-index.ts";
import type { OpenJob, WorkChange } from "../../../partition/work-change.ts";
import { isRepetition } from "../../../partition/seen-ids.ts";
import {
  isTentative,
  newQueue,
  takesTag,
  TENTATIVE_TAGS,
  type WorkQueue,
} from "../../../partition/work-queues.ts";
import { required } from "../../../required.ts";
import { ControlPlan } from "./control-plan.ts";
import { isDeferred, type JobLanes, type RunnableJob } from "./job-lanes.ts";
import { RangePlan } from "./range-plan.ts";
import { stateOf } from "./unfinished-jobs.ts";

/** At this many open jobs, a queue delivers no new messages until some are complete. Jobs in ranges do not count. */
export const MAX_OPEN = 100_000;
/** The limit for canceled messages that the queue has not examined yet. */
const MAX_CANCELED = 100_000;
/** A few hundred kilobytes, well below the size limit of an entry. */
const MAX_CHANGES = 20_000;
/** The size of a range at worst, in changes. */
const RANGE_CHANGES = 64;
/** A job that is due within this time becomes an open job, which saves a read of its range. */
const SOON_MS = 10_000;
/** At this many open jobs, only due jobs leave their ranges. */
const MAX_SOON = 10_000;
const EXPIRED = "the lease expired without a response from the worker";

/** A message that may be a job. */
export interface JobMessage {
  readonly offset: number;
  readonly headers: JobHeaders;
}

/** What the `deliver-to` header names. */
interface QueueAddress {
  readonly groupId: number;
  readonly queue: string;
}

/** The pending changes to a queue, on top of its stored state. */
export class WorkPlan {
  readonly nowMs: number;
  nextOffset: number;
  /** The stored open jobs, without the pending changes. */
  readonly open: WorkQueue["open"];
  readonly ranges: RangePlan;
  readonly control: ControlPlan;
  /** The leader's order of the runnable jobs. The plan changes it in place, so it must be discarded if the plan fails. */
  lanes: JobLanes | null = null;
  /** Whether the feature level lets failed jobs stay in the queue. */
  keepsFailed = false;
  /** The lowest offset that `retry` has made unfinished again. */
  firstRetried: number = Infinity;
  readonly #queue: WorkQueue;
  /** The stored queue can change while the plan waits for the log. The plan must then be rejected. */
  readonly #version: number;
  readonly #address: QueueAddress | null;
  readonly #startOffset: number;
  readonly #jobs = new Map<number, OpenJob | null>();
  readonly #ids = new Map<string, number>();
  readonly #freedIds = new Set<string>();
  readonly #canceled = new Set<number>();
  /** The due jobs that have left their ranges, most overdue last. */
  #promoted: number[] = [];
  /** Null until the queue has had a worker. */
  #tags: readonly string[] | null;
  #isTentative: boolean;
  #openCount: number;
  #leased: number;
  #dueMs = Infinity;
  #retries: number;
  #deadLetters: number;

  /** `marks` sizes the ranges of delayed jobs. Pass null for a plan that adds none. */
  constructor(
    known: WorkQueue | undefined,
    startOffset: number,
    nowMs: number,
    marks: OffsetIndex | null,
    address: QueueAddress | null = null,
  ) {
    const queue = known ?? { ...newQueue([]), hasWorker: false };
    const { nextOffset, open } = queue;
    this.nowMs = nowMs;
    this.nextOffset = Math.max(nextOffset, startOffset);
    this.open = open;
    this.ranges = new RangePlan(queue, marks);
    this.control = new ControlPlan(queue.control, nowMs);
    this.#leased = queue.leased;
    this.#queue = queue;
    this.#version = queue.version;
    this.#address = address;
    this.#startOffset = startOffset;
    this.#tags = queue.hasWorker ? queue.tags : null;
    this.#isTentative = isTentative(queue);
    this.#openCount = open.size;
    this.#retries = queue.retries;
    this.#deadLetters = queue.deadLetters;
  }

  /** The number of incomplete jobs before `nextOffset`, except for those in ranges. */
  get openCount(): number {
    return this.#openCount;
  }

  /** True when the changes fill one log entry. */
  get isFull(): boolean {
    const offsets = this.#jobs.size + this.#canceled.size + this.ranges.size * RANGE_CHANGES;
    return offsets + this.#ids.size + this.#freedIds.size + this.control.size > MAX_CHANGES;
  }

  /** True if the plan has changed the settings so that the leader must build the lanes before it continues. */
  get needsLanes(): boolean {
    return this.lanes?.isIndexed !== true && this.control.settings.isIndexed;
  }

  /** Whether the queue's limits allow another lease. */
  get mayStart(): boolean {
    return this.control.hasSlot(this.#leased) && this.control.msUntilStart === 0;
  }

  configure(change: Partial<StoredSettings>): void {
    const before = this.control.settings.keyConcurrency;
    this.control.configure(change);
    if (this.control.settings.keyConcurrency !== before) {
      this.control.configure({ isIndexed: true });
      this.lanes = null;
    }
  }

  /** The earliest due time of the changed jobs. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /** Returns whether a worker with these tags may take jobs. The first worker sets the queue's tags. */
  join(tags: readonly string[]): boolean {
    const own = (this.#tags ??= tags);
    return tags.length === own.length && tags.every((tag) => own.includes(tag));
  }

  /** If the plan creates the queue only to cancel jobs, the queue is tentative. */
  makeTentative(): void {
    this.#isTentative ||= this.#version === 0;
  }

  readonly find = (offset: number): OpenJob | null => {
    const job = this.#jobs.get(offset);
    return job === undefined ? (this.open.get(offset) ?? null) : job;
  };

  isWaiting(offset: number): boolean {
    return this.control.isWaiting(offset);
  }

  set(offset: number, job: OpenJob | null): void {
    const before = this.find(offset);
    this.#openCount += Number(job !== null) - Number(before !== null);
    this.#leased += Number(job?.isLeased === true) - Number(before?.isLeased === true);
    this.#jobs.set(offset, job);
    this.#dueMs = Math.min(this.#dueMs, job?.dueMs ?? Infinity);
  }

  /** Examines a new message and returns whether it is a job that is due. */
  admit(offset: number, headers: JobHeaders): boolean {
    if (!this.#isJob(offset, headers)) {
      if (this.control.settings.isIndexed && this.#isRepetition(headers)) {
        this.control.note("duplicate", offset, String(offset));
      }
      return false;
    }
    const { timestampMs, dueMs, idHash } = headers;
    if (headers.unique !== undefined) {
      if (!this.#claimId(offset, headers)) {
        return false;
      }
    } else if (idHash !== null) {
      this.#ids.set(idHash, timestampMs);
    }
    if (headers.retryOf !== undefined && this.lanes?.isIndexed === true) {
      if (this.lanes.original(headers, this) !== undefined) {
        // A later version arrived while the dead one was sent back.
        return false;
      }
      this.lanes.register(offset, headers);
    }
    if (dueMs <= this.nowMs) {
      return true;
    }
    if (this.#isOpen(dueMs)) {
      this.#delay(offset, dueMs);
    } else {
      this.ranges.add(offset, dueMs);
    }
    return false;
  }

  /** Applies the policy of a unique job. Returns false if the message is ignored. */
  #claimId(offset: number, headers: JobHeaders): boolean {
    const original = this.lanes?.original(headers, this);
    if (original !== undefined && !this.control.isCanceled(original)) {
      const isRunning = this.#isRunning(original);
      if (headers.unique === "ignore" || (headers.unique === "replace" && isRunning)) {
        this.control.note("duplicate", offset, String(original));
        return false;
      }
      // A debounced job follows a running one.
      if (!isRunning) {
        this.drop(original);
        this.control.note("duplicate", offset, "");
      }
    }
    this.lanes?.register(offset, headers);
    return true;
  }

  #isRunning(offset: number): boolean {
    const job = this.find(offset);
    return job !== null && stateOf(job, this.nowMs) === "running";
  }

  /** Whether a message before `nextOffset` is an unfinished job. */
  isUnfinished(offset: number): boolean {
    return (
      offset >= this.#startOffset &&
      (this.find(offset) !== null ||
        this.control.isWaiting(offset) ||
        this.ranges.idOf(offset) !== null)
    );
  }

  /**
   * Every job that becomes runnable at `timeMs` joins the lanes here, unless it has failed before. An indexed queue stores one
   * bit for a job that has not started. Other jobs stay open jobs, which keep their due times.
   */
  enqueue(job: RunnableJob, timeMs: number): void {
    const { offset } = job;
    const lanes = required(this.lanes, "the lane order of a plan");
    const open = this.find(offset);
    const isNext = open !== null && this.control.isNext(offset, open.tries);
    if (open !== null && (isNext || open.tries > 0 || !lanes.isIndexed)) {
      lanes.addOpen(job, open, isNext);
    } else if (lanes.isIndexed) {
      if (open !== null) {
        this.set(offset, null);
        if (!this.open.has(offset)) {
          this.#jobs.delete(offset);
        }
      }
      this.control.setWaiting(offset, true);
      lanes.add(job, timeMs);
    } else if (this.#openCount >= MAX_SOON) {
      this.ranges.add(offset, timeMs);
    } else {
      this.#delay(offset, timeMs);
      this.enqueue(job, timeMs);
    }
  }

  /** Ends an unfinished job before `nextOffset`. */
  drop(offset: number, headers?: JobHeaders): void {
    this.#unlink(offset);
    this.lanes?.finish(offset, headers);
  }

  #unlink(offset: number): void {
    if (this.find(offset) !== null) {
      this.set(offset, null);
    } else if (this.control.isWaiting(offset)) {
      this.control.setWaiting(offset, false);
    } else {
      this.ranges.remove(offset);
    }
  }

  /** Makes a job before `nextOffset` due, ahead of the waiting ones. Returns false if it is running or finished. */
  runNow(message: JobMessage, key: number): boolean {
    const { offset, headers } = message;
    if (offset >= this.nextOffset || (this.statusOf(message)?.state ?? "running") === "running") {
      return false;
    }
    const job = this.find(offset) ?? { tries: 0, dueMs: this.nowMs };
    this.#unlink(offset);
    if (isDeferred(job)) {
      const next = { ...job, dueMs: this.nowMs };
      this.set(offset, next);
      this.control.setNext(offset, job.tries);
      this.lanes?.addOpen({ offset, headers, key }, next, true);
    } else {
      this.set(offset, { ...job, dueMs: Math.min(job.dueMs, this.nowMs) });
    }
    return true;
  }

  /**
   * Makes a failed job wait again, with all of its attempts. `deliveries` is the number that it has had. Returns false if it is
   * not failed, or if it is unique and another job has its id.
   */
  retry(job: RunnableJob, deliveries: number): boolean {
    const { offset, headers } = job;
    if (!this.control.isFailed(offset) || this.lanes?.original(headers, this) !== undefined) {
      return false;
    }
    this.firstRetried = Math.min(this.firstRetried, offset);
    this.control.removeFailed(offset);
    this.control.note("retried", offset, String(deliveries));
    if (this.lanes?.isIndexed === true) {
      this.lanes.register(offset, headers);
    }
    this.enqueue(job, this.nowMs);
    return true;
  }

  /** Removes the messages that are failed jobs, and returns their number. */
  removeFailed(messages: readonly JobMessage[]): number {
    const jobs = messages.filter(({ offset }) => this.control.isFailed(offset));
    for (const { offset, headers } of jobs) {
      this.control.removeFailed(offset);
      this.#freeId(headers);
    }
    return jobs.length;
  }

  /** Moves the jobs of a range that are due, or due soon, to the open jobs. `dueTimes` has one item for each job. */
  promote(id: number, dueTimes: readonly number[]): void {
    const kept: number[] = [];
    const due: (readonly [offset: number, dueMs: number])[] = [];
    let keptMs = Infinity;
    const offsets = this.ranges.offsetsOf(id);
    // A trim may have removed the first jobs while their due times were read.
    const trimmed = dueTimes.length - offsets.length;
    for (const [at, offset] of offsets.entries()) {
      // A due time of 0 would mark the job as complete.
      const dueMs = Math.max(1, dueTimes[at + trimmed] ?? 0);
      if (dueMs <= this.nowMs) {
        due.push([offset, dueMs]);
      }
      if (dueMs <= this.nowMs || this.#isOpen(dueMs)) {
        this.#delay(offset, dueMs);
      } else {
        kept.push(offset);
        keptMs = Math.min(keptMs, dueMs);
      }
    }
    this.ranges.set(id, kept, keptMs);
    const sorted = due.toSorted(([, a], [, b]) => a - b).map(([offset]) => offset);
    this.#promoted = sorted.toReversed().concat(this.#promoted);
  }

  /** Removes and returns the first due job that `promote` has found, or null. */
  firstPromoted(): number | null {
    return this.#promoted.pop() ?? null;
  }

  /** Moves delayed jobs into ranges if they fill the queue. A lower feature level has stored them as open jobs. */
  makeRoom(): void {
    if (this.#openCount < MAX_OPEN) {
      return;
    }
    for (const [offset, job] of this.open) {
      if (this.isFull) {
        return;
      }
      if (job.tries === 0 && job.dueMs > this.nowMs + SOON_MS && this.find(offset) === job) {
        this.set(offset, null);
        this.ranges.add(offset, job.dueMs);
      }
    }
  }

  /** Leases a job for `leaseMs`. With `countsStalls`, an expired lease uses no attempt, unless the attempt is known to have failed. */
  give(offset: number, leaseMs: number, countsStalls: boolean = false): GivenJob {
    const job = this.find(offset);
    const earlier = (job?.tries ?? 0) === 0 ? this.control.earlierDeliveries(offset) : 0;
    const tries = earlier + (job?.tries ?? 0) + 1;
    const expiries = (job?.expiries ?? 0) + Number(job?.isLeased === true);
    const isStall =
      countsStalls && job?.isLeased === true && !this.control.isFinal(offset, job.tries);
    const postponed = earlier + (job?.postponed ?? 0) + Number(isStall);
    this.#retries += Number(tries > 1 && job?.isPostponed !== true);
    this.control.started(offset, tries - postponed);
    this.control.note("error", offset, job?.isLeased === true ? EXPIRED : undefined);
    this.set(offset, { tries, dueMs: this.nowMs + leaseMs, isLeased: true, expiries, postponed });
    return { offset, tries, postponed, expiries };
  }

  /**
   * Returns false if the job was redelivered in the meantime. Completing a job twice succeeds,
   * because a worker retries after a lost response.
   */
  settle({ offset, tries, pauseMs, kind, error, progress, result }: SettledJob): boolean {
    const job = this.find(offset);
    if (job === null) {
      return pauseMs === null && offset < this.nextOffset;
    }
    if (job.tries !== tries) {
      return false;
    }
    const isCanceled = this.control.isCanceled(offset);
    const isKept = this.keepsFailed && kind !== "deadLetter" && !isCanceled;
    if (pauseMs === null && error !== undefined && isKept) {
      this.control.fail(offset, this.#attemptsOf(offset), tries, error);
      this.drop(offset);
      return true;
    }
    if (pauseMs === null || (isCanceled && kind !== "renewal")) {
      const hasFailed = kind === "deadLetter" || error !== undefined;
      this.#deadLetters += Number(kind === "deadLetter");
      this.control.note("result", offset, isCanceled ? undefined : result);
      const outcome = hasFailed ? "failed" : "completed";
      this.finish(offset, isCanceled ? "canceled" : outcome, error);
      return true;
    }
    if (job.isPostponed === true) {
      // This is a retry of the request, or a renewal that it has overtaken.
      return kind === "postponed";
    }
    if (kind !== "renewal" && this.lanes?.hasSuccessor(offset, this) === true) {
      // A debounced job replaces an earlier version as soon as that one stops running.
      this.drop(offset);
      return true;
    }
    const isPostponed = kind === "postponed";
    if (isPostponed) {
      this.control.configure({});
    }
    if (kind === "renewal" && error !== undefined && !isCanceled) {
      this.control.setFinal(offset, tries);
    }
    this.control.note("error", offset, error);
    this.control.note("progress", offset, progress);
    this.set(offset, {
      tries,
      dueMs: this.nowMs + pauseMs,
      isLeased: kind === "renewal",
      expiries: job.expiries ?? 0,
      postponed: (job.postponed ?? 0) + Number(isPostponed),
      isPostponed,
    });
    // A canceled job keeps its lease, and so its slot, until its handler has ended.
    return !isCanceled;
  }

  /** Ends an open job, and adds it to the history. */
  finish(offset: number, state: FinishedState, error?: string): void {
    this.control.finished(offset, state, this.#attemptsOf(offset), error);
    this.set(offset, null);
    this.lanes?.finish(offset);
  }

  #attemptsOf(offset: number): number {
    const job = this.find(offset);
    return job === null ? 0 : job.tries - (job.postponed ?? 0);
  }

  /** Returns null if the message is not an unfinished job of the queue. */
  statusOf({ offset, headers }: JobMessage): JobStatus | null {
    const isUnfinished =
      offset >= this.nextOffset
        ? this.#isJob(offset, headers)
        : this.isUnfinished(offset) && this.hasTag(headers);
    if (!isUnfinished || offset < this.#startOffset) {
      return null;
    }
    const latestMs = this.control.isWaiting(offset) ? this.nowMs : Infinity;
    const job = this.find(offset) ?? { tries: 0, dueMs: Math.min(headers.dueMs, latestMs) };
    return {
      state: stateOf(job, this.nowMs),
      tries: job.tries - (job.postponed ?? 0),
      dueMs: job.dueMs === 0 ? headers.timestampMs : job.dueMs,
    };
  }

  /** Adds the job that has replaced the last of the messages with one id since they were found. */
  withLatest(messages: readonly JobMessage[]): readonly JobMessage[] {
    const last = messages.at(-1);
    const offset = (last && this.lanes?.original(last.headers, this)) ?? -1;
    return last !== undefined && offset > last.offset
      ? [...messages, { ...last, offset }]
      : messages;
  }

  /**
   * Cancels the messages that are unfinished jobs. Returns their number, or null at the limit. Running jobs are left out,
   * unless `withRunning` is set.
   */
  cancel(messages: readonly JobMessage[], withRunning: boolean = false): number | null {
    const mayEnd = ({ offset }: JobMessage): boolean =>
      !this.#isRunning(offset) ||
      (withRunning && !this.control.isFinal(offset, this.find(offset)?.tries ?? 0));
    const jobs = messages.filter((each) => this.statusOf(each) !== null && mayEnd(each));
    const unread = jobs.filter(({ offset }) => offset >= this.nextOffset).length;
    if (this.#queue.canceled.size + this.#canceled.size + unread > MAX_CANCELED) {
      return null;
    }
    let hasFreed = false;
    for (const { offset, headers } of jobs) {
      if (this.#isRunning(offset)) {
        this.control.cancel(offset);
      } else {
        this.control.finished(offset, "canceled", this.#attemptsOf(offset));
        if (offset >= this.nextOffset) {
          this.#canceled.add(offset);
        } else {
          this.drop(offset, headers);
        }
      }
      hasFreed = this.#freeId(headers) || hasFreed;
    }
    if (hasFreed) {
      // Duplicates that the queue has not examined yet would take the place of the canceled job.
      messages
        .filter(({ offset }) => offset >= this.nextOffset)
        .forEach(({ offset }) => this.#canceled.add(offset));
    }
    return jobs.length;
  }

  /** Returns false if the queue does not remember the id for this message. */
  #freeId({ idHash, timestampMs }: JobHeaders): boolean {
    if (idHash === null || this.#seenMs(idHash) !== timestampMs) {
      return false;
    }
    this.#ids.delete(idHash);
    this.#freedIds.add(idHash);
    return true;
  }

  /**
   * Returns null if nothing changed. A worker's new queue is always stored, so that retention keeps the jobs that arrive later.
   * For the same reason, a queue of an earlier feature level is extended. A late settle does not recreate a deleted queue.
   */
  change(queue: string): WorkChange | null {
    const { nextOffset } = this;
    const version = this.#version;
    const before = this.#queue.nextOffset;
    const hasWorker = this.#tags !== null;
    if (
      this.#jobs.size + this.ranges.size + this.#canceled.size + this.control.size === 0 &&
      hasWorker === this.#queue.hasWorker &&
      (version === 0 || (nextOffset === before && this.#queue.isExtended))
    ) {
      return null;
    }
    const extension = {
      hasWorker,
      retries: this.#retries,
      deadLetters: this.#deadLetters,
      ranges: this.ranges.changes(),
      canceled: this.#canceled,
      freedIds: [...this.#freedIds],
      control: this.control.change(),
    };
    const staysTentative = this.#isTentative && extension.control === undefined;
    const tags = this.#tags ?? (staysTentative ? TENTATIVE_TAGS : []);
    return { queue, tags, version, nextOffset, jobs: this.#jobs, ids: this.#ids, extension };
  }

  /** A job is in one place: unread, open, waiting or in a range. A stored job that violates this passes, so that its queue continues. */
  assertOnePlace(): void {
    const check = (offset: number, isInRange: boolean): void => {
      // After another leader's change, the replicas reject this plan.
      if (this.#placesOf(offset, isInRange) > 1 && this.#queue.version === this.#version) {
        const stored = new WorkPlan(this.#queue, 0, this.nowMs, null);
        const before = stored.#placesOf(offset, stored.ranges.idOf(offset) !== null);
        assert(before > 1, `job ${offset} must be in one place`);
      }
    };
    this.#jobs.forEach((_, offset) => check(offset, false));
    this.ranges.forEachChanged((offset) => check(offset, true));
  }

  #placesOf(offset: number, isInRange: boolean): number {
    const examined = Number(this.find(offset) !== null) + Number(this.isWaiting(offset));
    // The ranges of retried dead letters are after `nextOffset`.
    return examined + Number(isInRange || offset >= this.nextOffset);
  }

  /** An indexed queue may have admitted a message before its first worker set the tags. */
  hasTag({ tag }: JobHeaders): boolean {
    return takesTag(this.#tags, tag);
  }

  /** Whether a message that has not been examined yet will become a job. */
  #isJob(offset: number, headers: JobHeaders): boolean {
    const { deliverTo } = headers;
    return (
      this.hasTag(headers) &&
      (deliverTo === undefined || !this.#isOtherQueue(deliverTo)) &&
      !this.#queue.canceled.has(offset) &&
      !this.#canceled.has(offset) &&
      !this.#isRepetition(headers)
    );
  }

  #isRepetition({ idHash, unique, timestampMs }: JobHeaders): boolean {
    return (
      idHash !== null && unique === undefined && isRepetition(this.#seenMs(idHash), timestampMs)
    );
  }

  #isOtherQueue(deliverTo: string): boolean {
    const own = this.#address;
    return (
      own !== null &&
      deliverTo.startsWith(`${own.groupId}/`) &&
      deliverTo !== `${own.groupId}/${own.queue}`
    );
  }

  #seenMs(idHash: string): number | undefined {
    const storedMs = this.#freedIds.has(idHash) ? undefined : this.#queue.ids.all.get(idHash);
    return this.#ids.get(idHash) ?? storedMs;
  }

  /** Whether a delayed job belongs to the open jobs. A range reads due times from the log, so it cannot shorten an excessive delay. */
  #isOpen(dueMs: number): boolean {
    const delayMs = dueMs - this.nowMs;
    return delayMs <= SOON_MS
      ? this.#openCount < MAX_SOON
      : delayMs > MAX_PAUSE_MS + MAX_AHEAD_MS && this.#openCount < MAX_OPEN;
  }

  #delay(offset: number, dueMs: number): void {
    this.set(offset, { tries: 0, dueMs: Math.min(dueMs, this.nowMs + MAX_PAUSE_MS) });
  }
}
