import { failRequest, RaftError } from "@dt/raft";
import { memoryBudget, type IncomingRequest } from "@dt/rpc";
import { SLICE_BYTES } from "../../batch/slices.ts";
import { CONTROL_LEVEL, EntryKind } from "../../command/numbers.ts";
import { encodeOffset } from "../../command/offset.ts";
import {
  encodeGiven,
  encodeGivenJobs,
  encodeLost,
  JOB_STATES,
  type Given,
  type SettleRequest,
  type TakeRequest,
} from "../../command/work.ts";
import { encodeJson } from "../../group/group-request.ts";
import type { DelayedRange } from "../../partition/delayed-range.ts";
import { encodeWorkChange, EXTENSION_LEVEL, type OpenJob } from "../../partition/work-change.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import { isAbandoned, type WorkQueue } from "../../partition/work-queues.ts";
import type { PartitionGroup } from "../partition-group.ts";
import type { PartitionReader } from "../fetch/partition-reader.ts";
import { rejectRequest } from "../../rejection.ts";
import { pace } from "../resources.ts";
import type { ServedPartition } from "../served-partition.ts";
import { ControlPlan } from "./control-plan.ts";
import { BatchFinder, type OpenBatch } from "./open-batch.ts";
import { DueJobs } from "./due-jobs.ts";
import { isolationOf } from "./isolation.ts";
import { JobLanes, NO_KEY } from "./job-lanes.ts";
import { LaneReader } from "./lane-reader.ts";
import { TakeResponse } from "./take-response.ts";
import { candidates } from "./unfinished-jobs.ts";
import { MAX_OPEN, WorkPlan, type JobMessage } from "./work-plan.ts";

/** The number of ranges of delayed jobs that are read per response. */
const MAX_RANGES = 4;
/** The shortest and the longest interval between checks of the feature level. */
const FIRST_LEVEL_CHECK_MS = 20;
const LAST_LEVEL_CHECK_MS = 10_000;
/** How often a worker that has to wait for an expired job is checked. The job that it waits for may be in another partition. */
const ISOLATION_POLL_MS = 25;
/** The number of messages examined per response, including those with other tags. */
const MAX_EXAMINED = 10_000;
/** An indexed queue examines this many new messages without waiting for a request. */
const BACKGROUND_MESSAGES = 2000;
/** The number of jobs that are read at a time to build the lanes. */
const BUILD_PAGE = 100_000;
/** Lanes with this many removed jobs, and more of them than waiting ones, are built again. */
const MAX_REMOVED = 100_000;
/** No more requests share a log entry once their responses have this size. */
const MAX_HELD_BYTES = 16 << 20;
/** The work of examining or settling one job, for `pace`. */
const JOB_BYTES = 64;
const INDEXED_JOB_BYTES = 256;
/** The number of jobs that are indexed between two calls of `pace`. */
const PACED_JOBS = 256;

/** Cancels the messages that are waiting jobs. */
interface CancelRequest {
  readonly queue: string;
  readonly messages: readonly JobMessage[];
}

/** Records that dead letters were retried. */
interface MarkRequest {
  readonly queue: string;
  readonly letters: readonly number[];
}

/** An operation of a queue handle. */
export interface ChangeRequest {
  readonly queue: string;
  /** Makes the queue indexed, so that `change` finds all earlier messages examined. */
  readonly needsIndex: boolean;
  /** Returns a function that computes the response after the plan is stored, or null at the limit of canceled jobs. */
  readonly change: (plan: WorkPlan) => (() => object) | null;
}

/** A client's pending request. */
export interface WorkCall {
  readonly request: IncomingRequest;
  readonly message: TakeRequest | SettleRequest | CancelRequest | MarkRequest | ChangeRequest;
}

/**
 * Dispatches the messages of a partition to the workers of one queue. Requests that arrive while a log
 * entry is in flight go into the next entry, so each entry is based on the applied state.
 */
export class QueueDispatcher {
  readonly #due = new DueJobs<OpenJob>(({ isLeased }) => isLeased !== true);
  readonly #expired = new DueJobs<OpenJob>(({ isLeased }) => isLeased === true);
  readonly #dueRanges = new DueJobs<Pick<DelayedRange, "dueMs">>();
  readonly #name: string;
  readonly #group: PartitionGroup;
  readonly #partition: ServedPartition;
  readonly #state: PartitionState;
  readonly #fresh: BatchFinder;
  readonly #again: BatchFinder;
  readonly #waiting: LaneReader;
  /** Null unless the queue is indexed and this leader has read its jobs. */
  #lanes: JobLanes | null = null;
  #calls: WorkCall[] = [];
  #isBusy = false;
  /** The highest feature level seen. */
  #level = 0;
  #awaitsLevel = false;
  /** Due ranges and new messages take turns, so that neither starves the other. */
  #isFreshFirst = false;
  /** The last queue that this dispatcher has seen, with its trims and its version. */
  #queue: WorkQueue | undefined;
  #trims = 0;
  #version = 0;
  /** The size of the responses that wait for their log entry. It counts against the memory budget. */
  #heldBytes = 0;

  constructor(
    name: string,
    group: PartitionGroup,
    partition: ServedPartition,
    reader: PartitionReader,
  ) {
    this.#name = name;
    this.#group = group;
    this.#partition = partition;
    this.#state = partition.state;
    this.#waiting = new LaneReader(reader);
    this.#fresh = new BatchFinder(reader);
    this.#again = new BatchFinder(reader);
  }

  /** True while requests are pending. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  add(call: WorkCall): void {
    this.#calls.push(call);
    this.#start();
  }

  #start(): void {
    if (!this.#isBusy) {
      this.#isBusy = true;
      // Batch the requests that arrive in one turn.
      setImmediate(() => void this.#run());
    }
  }

  /** The time until a worker on `connection` may be able to take a job. It is 0 if it can take one now. */
  msUntilWork(connection: object, nowMs: number): number {
    const queue = this.#currentQueue();
    if (queue === undefined) {
      return this.#state.nextOffset > this.#state.startOffset ? 0 : Infinity;
    }
    const { open, ranges, nextOffset, control } = queue;
    const limits = control && new ControlPlan(control, nowMs, true);
    if (limits !== null && limits.msUntilStart > 0) {
      return limits.msUntilStart;
    }
    const find = (offset: number) => open.get(offset) ?? null;
    const hasSlot = limits?.hasSlot(queue.leased) ?? true;
    const hasRoom = hasSlot && open.size < MAX_OPEN;
    const hasWaiting = (control?.waiting.size ?? 0) > 0 && (this.#lanes?.hasNext ?? true);
    if (
      (hasRoom && (hasWaiting || nextOffset < this.#state.nextOffset)) ||
      (hasSlot && this.#due.first(open, find, nowMs) !== null) ||
      (hasRoom && this.#dueRanges.first(ranges, (id) => ranges.get(id) ?? null, nowMs) !== null)
    ) {
      return 0;
    }
    const expired = find(this.#expired.first(open, find, nowMs) ?? -1);
    if (expired !== null && isolationOf(connection).admits(expired, this.#group.nodeId, nowMs)) {
      return 0;
    }
    const expiryMs = expired === null ? this.#expired.nextMs : nowMs + ISOLATION_POLL_MS;
    const rangeMs = hasRoom ? this.#dueRanges.nextMs : Infinity;
    return Math.min(hasSlot ? this.#due.nextMs : Infinity, expiryMs, rangeMs) - nowMs;
  }

  #reset(): void {
    this.#lanes = null;
    this.#due.reset();
    this.#expired.reset();
    this.#dueRanges.reset();
  }

  /** Returns the current queue, which an earlier leader may have changed. */
  #currentQueue(): WorkQueue | undefined {
    const queue = this.#state.queues.all.get(this.#name);
    const version = queue?.version ?? 0;
    const trims = queue?.trims ?? 0;
    if (version !== this.#version || queue !== this.#queue || trims !== this.#trims) {
      this.#queue = queue;
      this.#trims = trims;
      this.#version = version;
      this.#reset();
    }
    return queue;
  }

  async #run(): Promise<void> {
    do {
      const calls = this.#calls;
      this.#calls = [];
      try {
        await this.#serve(calls);
      } catch (error) {
        this.#reset();
        calls.forEach(({ request }) => fail(request, error));
      }
      memoryBudget.release("responses", this.#heldBytes);
      this.#heldBytes = 0;
    } while (this.#calls.length > 0);
    this.#isBusy = false;
    this.#watch();
  }

  /** Keeps the lanes close to the end of the log while the workers are busy, so that the next take is fast. */
  readonly #watch = (): void => {
    if (this.#isBusy || this.#lanes === null) {
      return;
    }
    const queue = this.#currentQueue();
    if (queue === undefined || !this.#partition.isLeading) {
      this.#lanes = null;
    } else if (this.#state.nextOffset - queue.nextOffset >= BACKGROUND_MESSAGES) {
      this.#start();
    } else {
      this.#partition.waiters.add(this.#watch);
    }
  };

  /** Starts a plan. For an indexed queue, it first examines all messages, which can take several log entries. */
  async #plan(): Promise<WorkPlan> {
    const endOffset = this.#state.nextOffset;
    for (;;) {
      const queue = this.#currentQueue();
      if (this.#level < CONTROL_LEVEL) {
        this.#level = this.#group.status().level ?? 0;
      }
      // A restored backup can have ranges before its group reaches the level.
      const isExtended = this.#level >= EXTENSION_LEVEL || queue?.isExtended === true;
      const plan = new WorkPlan(
        queue,
        this.#state.startOffset,
        Date.now(),
        isExtended ? this.#state.marks : null,
        { groupId: this.#group.groupId, queue: this.#name },
        this.#level >= CONTROL_LEVEL,
      );
      if (queue?.control?.settings.isIndexed !== true) {
        return plan;
      }
      if (this.#lanes === null || this.#lanes.size > 2 * queue.control.waiting.size + MAX_REMOVED) {
        await this.#buildLanes(queue, plan);
        continue;
      }
      plan.lanes = this.#lanes;
      await this.#examine(plan, endOffset);
      if (plan.nextOffset >= endOffset && !plan.isFull) {
        return plan;
      }
      await this.#store(plan);
    }
  }

  /** Reads the headers of all unfinished jobs. The lanes are discarded if the queue changes meanwhile. */
  async #buildLanes(queue: WorkQueue, { control, nowMs }: WorkPlan): Promise<void> {
    const lanes = new JobLanes(control.settings.keyConcurrency);
    const { version, trims } = queue;
    this.#lanes = null;
    let batch = null as OpenBatch | null;
    for (let from = this.#state.startOffset; from < queue.nextOffset;) {
      if (!this.#partition.isLeading) {
        // The new leader's changes would restart this forever.
        throw new RaftError({ code: "DT_RAFT_NOT_READY" });
      }
      const page = candidates(queue, JOB_STATES, from, queue.nextOffset, BUILD_PAGE, nowMs);
      for (const [at, offset] of page.offsets.entries()) {
        if (batch?.has(offset) !== true) {
          batch = await this.#fresh.find(offset);
        }
        if (batch !== null) {
          const headers = batch.headersOf(offset);
          lanes.register(offset, headers);
          if (control.isWaiting(offset)) {
            lanes.add(offset, headers, keyOf(lanes, batch, offset));
          } else if ((queue.open.get(offset)?.tries ?? 0) > 0) {
            lanes.start(offset, headers, keyOf(lanes, batch, offset));
          }
        }
        if (at % PACED_JOBS === 0) {
          await pace(PACED_JOBS * INDEXED_JOB_BYTES);
        }
      }
      from = page.nextOffset;
    }
    if (this.#currentQueue() === queue && queue.version === version && queue.trims === trims) {
      this.#lanes = lanes;
    }
  }

  /** Adds new messages to the lanes of an indexed queue, as many as fit into the plan. */
  async #examine(plan: WorkPlan, lastOffset: number): Promise<void> {
    const endOffset = Math.min(lastOffset, plan.nextOffset + MAX_EXAMINED);
    while (plan.nextOffset < endOffset && !plan.isFull) {
      const batch = await this.#fresh.find(plan.nextOffset);
      if (batch === null) {
        // A trim deleted the message. The next plan begins at the new start offset.
        return;
      }
      const end = Math.min(endOffset, batch.endOffset, plan.nextOffset + PACED_JOBS);
      let work = 0;
      while (plan.nextOffset < end) {
        const offset = plan.nextOffset++;
        const headers = batch.headersOf(offset);
        if (plan.admit(offset, headers)) {
          plan.enqueue(offset, headers, keyOf(plan.lanes, batch, offset));
        }
        work += INDEXED_JOB_BYTES + batch.byteLength(offset);
      }
      await pace(work);
    }
  }

  /** Leaves in `calls` the requests that fit into one entry, and requeues the rest. */
  async #serve(calls: WorkCall[]): Promise<void> {
    const { nextOffset } = this.#state;
    const plan = await this.#plan();
    const responses: (() => void)[] = [];
    for (const [at, { request, message }] of calls.entries()) {
      if ("change" in message && message.needsIndex) {
        plan.configure({ isIndexed: true });
      }
      if (plan.isFull || plan.needsLanes || this.#heldBytes >= MAX_HELD_BYTES) {
        this.#calls = calls.splice(at).concat(this.#calls);
        break;
      }
      if ("jobs" in message) {
        await pace(message.jobs.length * JOB_BYTES);
        const lost = message.jobs.filter((job) => !plan.settle(job)).map(({ offset }) => offset);
        responses.push(() => request.reply(encodeLost, lost));
      } else if ("messages" in message) {
        await pace(message.messages.length * JOB_BYTES);
        const count = plan.cancel(message.messages);
        responses.push(() =>
          count === null
            ? rejectRequest(request, "DT_MQ_JOBS_FULL")
            : request.reply(encodeOffset, count),
        );
      } else if ("letters" in message) {
        await pace(message.letters.length * JOB_BYTES);
        const added = plan.ranges.without(message.letters.filter((offset) => offset < nextOffset));
        added.forEach((offset) => plan.ranges.add(offset, 1));
        responses.push(() => request.reply(encodeLost, added));
      } else if ("change" in message) {
        const reply = message.change(plan);
        responses.push(() =>
          reply === null
            ? rejectRequest(request, "DT_MQ_JOBS_FULL")
            : request.reply(encodeJson, reply()),
        );
      } else if (!plan.join(message.tags)) {
        responses.push(() => rejectRequest(request, "DT_MQ_QUEUE_TAGS"));
      } else {
        const { deadLetterTopic } = message;
        if (
          deadLetterTopic !== undefined &&
          deadLetterTopic !== "" &&
          plan.control.isEnabled &&
          deadLetterTopic !== plan.control.settings.deadLetterTopic
        ) {
          plan.configure({ deadLetterTopic });
        }
        const given = await this.#give(plan, message, request.connection);
        const bytes = given.batches.reduce((sum, { length }) => sum + length, 0);
        memoryBudget.charge("responses", bytes);
        this.#heldBytes += bytes;
        const isStuck =
          given.jobs.length === 0 &&
          plan.openCount >= MAX_OPEN &&
          (plan.nextOffset < this.#state.nextOffset || plan.lanes?.hasNext === true);
        const encode = deadLetterTopic === undefined ? encodeGiven : encodeGivenJobs;
        responses.push(() =>
          isStuck ? rejectRequest(request, "DT_MQ_JOBS_FULL") : request.reply(encode, given),
        );
      }
    }
    this.#again.clear();
    if (plan.nextOffset === nextOffset) {
      this.#fresh.clear();
    }
    if (plan.lanes === null) {
      this.#lanes = null;
    }
    await this.#store(plan);
    const stored = this.#state.queues.all.get(this.#name);
    if (stored?.isExtended === false) {
      stored.isServed = true;
      if (!this.#awaitsLevel) {
        this.#extendAtLevel(FIRST_LEVEL_CHECK_MS);
      }
    }
    responses.forEach((respond) => respond());
  }

  /** A new partition reaches `EXTENSION_LEVEL` after its first heartbeats. The log must record the use even if the worker has stopped by then. */
  #extendAtLevel(waitMs: number): void {
    this.#awaitsLevel = true;
    setTimeout(() => {
      this.#awaitsLevel = false;
      const queue = this.#state.queues.all.get(this.#name);
      if (
        this.#group.stopped !== null ||
        queue === undefined ||
        isAbandoned(queue, this.#state.startOffset)
      ) {
        return;
      }
      if ((this.#group.status().level ?? 0) >= EXTENSION_LEVEL) {
        this.#start();
      } else {
        this.#extendAtLevel(Math.min(1.5 * waitMs, LAST_LEVEL_CHECK_MS));
      }
    }, waitMs).unref();
  }

  async #give(plan: WorkPlan, take: TakeRequest, connection: object): Promise<Given> {
    const response = new TakeResponse(plan, take);
    plan.makeRoom();
    await this.#giveExpired(plan, response, connection);
    await this.#giveEach(plan, response, () => this.#due.first(plan.open, plan.find, plan.nowMs));
    await this.#giveEach(plan, response, plan.firstPromoted);
    if (plan.lanes !== null) {
      await this.#giveRanges(plan, response);
      await this.#giveWaiting(plan, plan.lanes, response);
    } else if (this.#isFreshFirst && response.isOpen) {
      this.#isFreshFirst = false;
      await this.#giveFresh(plan, response);
      await this.#giveRanges(plan, response);
    } else {
      await this.#giveRanges(plan, response);
      await this.#giveFresh(plan, response);
    }
    return response.toGiven();
  }

  /** Delivers the job that `first` returns, until it returns null. In an indexed queue, a delayed job joins its lane instead. */
  async #giveEach(
    plan: WorkPlan,
    response: TakeResponse,
    first: () => number | null,
  ): Promise<void> {
    let batch = null as OpenBatch | null;
    while (response.isOpen) {
      const offset = first();
      if (offset === null) {
        return;
      }
      if (batch?.has(offset) !== true) {
        if (!response.mayOpen) {
          return;
        }
        batch = await response.open(this.#again, offset);
      }
      if (plan.lanes === null || batch === null || plan.find(offset)?.tries !== 0) {
        response.add(batch, offset);
      } else if (plan.isFull) {
        return;
      } else {
        plan.set(offset, null);
        plan.enqueue(offset, batch.headersOf(offset), keyOf(plan.lanes, batch, offset));
      }
    }
  }

  /** Delivers the waiting jobs of an indexed queue. */
  async #giveWaiting(plan: WorkPlan, lanes: JobLanes, response: TakeResponse): Promise<void> {
    let batch = null as OpenBatch | null;
    for (let left = MAX_EXAMINED; left > 0 && response.wantsMore; left--) {
      const offset = lanes.next(plan.control);
      if (offset === null) {
        return;
      }
      if (batch?.has(offset) !== true) {
        batch = await response.open(this.#waiting, offset);
      }
      const headers = batch?.headersOf(offset);
      if (batch === null || headers === undefined || !plan.hasTag(headers)) {
        plan.drop(offset, headers);
      } else {
        plan.control.setWaiting(offset, false);
        lanes.start(offset, headers, keyOf(lanes, batch, offset));
        response.add(batch, offset);
      }
    }
  }

  /** Delivers at most one job whose lease has expired. It still counts against the concurrency limit, so it needs no free slot. */
  async #giveExpired(plan: WorkPlan, response: TakeResponse, connection: object): Promise<void> {
    const offset = this.#expired.first(plan.open, plan.find, plan.nowMs);
    if (offset === null || !response.hasRoom || plan.control.msUntilStart > 0) {
      return;
    }
    const job = plan.find(offset) as OpenJob;
    const isolation = isolationOf(connection);
    if (isolation.admits(job, this.#group.nodeId, plan.nowMs)) {
      const find = () => this.#state.queues.all.get(this.#name)?.open.get(offset);
      isolation.add(job, find, plan.nowMs, response.leaseMs);
      response.add(await response.open(this.#again, offset), offset);
    }
  }

  /** Reads the due times of due ranges from the log, and delivers their due jobs. */
  async #giveRanges(plan: WorkPlan, response: TakeResponse): Promise<void> {
    for (let left = MAX_RANGES; left > 0 && response.wantsMore; left--) {
      const id = this.#dueRanges.first(plan.ranges.stored, plan.ranges.find, plan.nowMs);
      if (id === null) {
        return;
      }
      this.#isFreshFirst = true;
      const dueTimes: number[] = [];
      let batch = null as OpenBatch | null;
      for (const offset of plan.ranges.offsetsOf(id)) {
        if (batch?.has(offset) !== true) {
          batch = await response.open(this.#again, offset);
        }
        // A deleted message counts as due, and is dropped on delivery.
        dueTimes.push(batch?.dueMsOf(offset) ?? 0);
      }
      await pace(dueTimes.length * JOB_BYTES);
      plan.promote(id, dueTimes);
      await this.#giveEach(plan, response, plan.firstPromoted);
    }
  }

  /** Examines new messages. The first one with a priority or a unique id makes the queue indexed. */
  async #giveFresh(plan: WorkPlan, response: TakeResponse): Promise<void> {
    const endOffset = Math.min(this.#state.nextOffset, plan.nextOffset + MAX_EXAMINED);
    const hasRoom = (): boolean =>
      response.isOpen && plan.openCount < MAX_OPEN && plan.nextOffset < endOffset;
    while (hasRoom() && response.mayOpen) {
      const batch = await response.open(this.#fresh, plan.nextOffset);
      if (batch === null) {
        // Retention deleted the message. The next scan begins at the new start offset.
        break;
      }
      let work = 0;
      while (hasRoom() && plan.nextOffset < batch.endOffset) {
        const offset = plan.nextOffset;
        const headers = batch.headersOf(offset);
        if ((headers.priority ?? headers.unique) !== undefined && plan.control.isEnabled) {
          plan.configure({ isIndexed: true });
          return;
        }
        plan.nextOffset++;
        if (plan.admit(offset, headers)) {
          response.add(batch, offset);
        }
        work += JOB_BYTES + batch.byteLength(offset);
        if (work >= SLICE_BYTES) {
          await pace(work);
          work = 0;
        }
      }
      await pace(work);
    }
  }

  async #store(plan: WorkPlan): Promise<void> {
    const change = plan.change(this.#name);
    if (change === null) {
      return;
    }
    const payload = encodeWorkChange(change);
    const isStored = await new Promise<number>((succeed, reject) => {
      const proposal = {
        succeed: (stored: number): void => {
          if (stored !== 0) {
            // Update the version first, so that woken waiters do not mistake this for another leader's change.
            this.#version = change.version + 1;
            this.#due.changed(plan.dueMs);
            this.#expired.changed(plan.dueMs);
            this.#dueRanges.changed(plan.ranges.dueMs);
          }
          succeed(stored);
        },
        fail: reject,
      };
      this.#group.propose(EntryKind.work, payload, 0, payload.length, proposal);
    });
    if (isStored === 0) {
      // Another leader changed the queue first.
      throw new RaftError({ code: "DT_RAFT_NOT_READY" });
    }
  }
}

function keyOf(lanes: JobLanes | null, batch: OpenBatch, offset: number): number {
  return lanes?.usesKeys === true ? batch.keyOf(offset) : NO_KEY;
}

/** Responds with an error. */
export function fail(request: IncomingRequest, error: unknown): void {
  if (error instanceof RaftError) {
    failRequest(request, error);
  } else {
    request.reject(error);
  }
}
