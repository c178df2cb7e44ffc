import { failRequest, RaftError } from "@dt/raft";
import { memoryBudget, type IncomingRequest } from "@dt/rpc";
import { SLICE_BYTES } from "../../batch/slices.ts";
import { EntryKind } from "../../command/numbers.ts";
import { encodeOffset } from "../../command/offset.ts";
import {
  encodeGiven,
  encodeLost,
  type Given,
  type GivenJob,
  type SettleRequest,
  type TakeRequest,
} from "../../command/work.ts";
import type { DelayedRange } from "../../partition/delayed-range.ts";
import { encodeWorkChange, EXTENSION_LEVEL, type OpenJob } from "../../partition/work-change.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import { isAbandoned, type WorkQueue } from "../../partition/work-queues.ts";
import type { PartitionGroup } from "../partition-group.ts";
import type { PartitionReader } from "../fetch/partition-reader.ts";
import { rejectRequest } from "../../rejection.ts";
import { pace } from "../resources.ts";
import { BatchFinder, type OpenBatch } from "./open-batch.ts";
import { DueJobs } from "./due-jobs.ts";
import { isolationOf } from "./isolation.ts";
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
/** No more messages are added to a response of this size. */
const RESPONSE_BYTES = 1 << 20;
/** No more batches are opened for a response after this many bytes. The worker then asks again. */
const MAX_OPENED_BYTES = 32 << 20;
/** No more requests share a log entry once their responses have this size. */
const MAX_HELD_BYTES = 16 << 20;
/** The work of examining or settling one job, for `pace`. */
const JOB_BYTES = 64;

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

/** A client's pending request. */
export interface WorkCall {
  readonly request: IncomingRequest;
  readonly message: TakeRequest | SettleRequest | CancelRequest | MarkRequest;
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
  readonly #state: PartitionState;
  readonly #fresh: BatchFinder;
  readonly #again: BatchFinder;
  #calls: WorkCall[] = [];
  #isBusy = false;
  #isExtended = false;
  #awaitsLevel = false;
  /** Due ranges and new messages take turns, so that neither starves the other. */
  #isFreshFirst = false;
  /** The last queue version that this dispatcher has seen. */
  #version = 0;
  /** The size of the responses that wait for their log entry. It counts against the memory budget. */
  #heldBytes = 0;

  constructor(name: string, group: PartitionGroup, state: PartitionState, reader: PartitionReader) {
    this.#name = name;
    this.#group = group;
    this.#state = state;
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
    const { open, ranges, nextOffset } = queue;
    const find = (offset: number) => open.get(offset) ?? null;
    const hasRoom = open.size < MAX_OPEN;
    if (
      (hasRoom && nextOffset < this.#state.nextOffset) ||
      this.#due.first(open, find, nowMs) !== null ||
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
    return Math.min(this.#due.nextMs, expiryMs, rangeMs) - nowMs;
  }

  #reset(): void {
    this.#due.reset();
    this.#expired.reset();
    this.#dueRanges.reset();
  }

  /** Returns the current queue, which an earlier leader may have changed. */
  #currentQueue(): WorkQueue | undefined {
    const queue = this.#state.queues.all.get(this.#name);
    const version = queue?.version ?? 0;
    if (version !== this.#version) {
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
  }

  /** Leaves in `calls` the requests that fit into one entry, and requeues the rest. */
  async #serve(calls: WorkCall[]): Promise<void> {
    const { startOffset, nextOffset } = this.#state;
    const queue = this.#currentQueue();
    this.#isExtended ||= (this.#group.status().level ?? 0) >= EXTENSION_LEVEL;
    // A restored backup can have ranges before its group reaches the level.
    const marks = this.#isExtended || queue?.isExtended === true ? this.#state.marks : null;
    const address = { groupId: this.#group.groupId, queue: this.#name };
    const plan = new WorkPlan(queue, startOffset, Date.now(), marks, address);
    const responses: (() => void)[] = [];
    for (const [at, { request, message }] of calls.entries()) {
      if (plan.isFull || this.#heldBytes >= MAX_HELD_BYTES) {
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
      } else if (!plan.join(message.tags)) {
        responses.push(() => rejectRequest(request, "DT_MQ_QUEUE_TAGS"));
      } else {
        const given = await this.#give(plan, message, request.connection);
        const bytes = given.batches.reduce((sum, { length }) => sum + length, 0);
        memoryBudget.charge("responses", bytes);
        this.#heldBytes += bytes;
        const isStuck =
          given.jobs.length === 0 &&
          plan.openCount >= MAX_OPEN &&
          plan.nextOffset < this.#state.nextOffset;
        responses.push(() =>
          isStuck ? rejectRequest(request, "DT_MQ_JOBS_FULL") : request.reply(encodeGiven, given),
        );
      }
    }
    this.#again.clear();
    if (plan.nextOffset === nextOffset) {
      this.#fresh.clear();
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
    await this.#giveEach(response, () => this.#due.first(plan.open, plan.find, plan.nowMs));
    await this.#giveEach(response, plan.firstPromoted);
    if (this.#isFreshFirst && response.isOpen) {
      this.#isFreshFirst = false;
      await this.#giveFresh(plan, response);
      await this.#giveRanges(plan, response);
    } else {
      await this.#giveRanges(plan, response);
      await this.#giveFresh(plan, response);
    }
    return response.toGiven();
  }

  /** Delivers the job that `first` returns, until it returns null. */
  async #giveEach(response: TakeResponse, first: () => number | null): Promise<void> {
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
      response.add(batch, offset);
    }
  }

  /** Delivers at most one job whose lease has expired. */
  async #giveExpired(plan: WorkPlan, response: TakeResponse, connection: object): Promise<void> {
    const offset = this.#expired.first(plan.open, plan.find, plan.nowMs);
    if (offset === null || !response.isOpen) {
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
      await this.#giveEach(response, plan.firstPromoted);
    }
  }

  /** Examines new messages. */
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
        const offset = plan.nextOffset++;
        if (plan.admit(offset, batch.headersOf(offset))) {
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

/** The messages of one response. */
class TakeResponse {
  readonly leaseMs: number;
  readonly #plan: WorkPlan;
  readonly #count: number;
  readonly #jobs: GivenJob[] = [];
  readonly #batches: Buffer[] = [];
  #bytes = 0;
  #openedBytes = 0;
  /** The messages of the last batch, which are not copied yet. */
  #last: { readonly batch: OpenBatch; readonly offsets: number[] } | null = null;

  constructor(plan: WorkPlan, { count, leaseMs }: TakeRequest) {
    this.leaseMs = leaseMs;
    this.#plan = plan;
    this.#count = count;
  }

  /** Whether another job fits. */
  get isOpen(): boolean {
    return this.#jobs.length < this.#count && this.#bytes < RESPONSE_BYTES;
  }

  get mayOpen(): boolean {
    return this.#openedBytes < MAX_OPENED_BYTES;
  }

  /** Whether more jobs may be read and added to the open jobs. */
  get wantsMore(): boolean {
    return this.isOpen && this.mayOpen && this.#plan.openCount < MAX_OPEN;
  }

  async open(finder: BatchFinder, offset: number): Promise<OpenBatch | null> {
    // The response must not retain the previous batch while the next one is decompressed.
    this.#pick();
    const batch = await finder.find(offset);
    this.#openedBytes += batch?.cost ?? 0;
    return batch;
  }

  /** Leases a job. Without a batch, its message was deleted, and the job is dropped. */
  add(batch: OpenBatch | null, offset: number): void {
    if (batch === null) {
      this.#plan.set(offset, null);
      return;
    }
    this.#last ??= { batch, offsets: [] };
    this.#last.offsets.push(offset);
    this.#jobs.push(this.#plan.give(offset, this.leaseMs));
    this.#bytes += batch.byteLength(offset);
  }

  toGiven(): Given {
    this.#pick();
    return { jobs: this.#jobs, batches: this.#batches };
  }

  /** Copies the messages out of the last batch. */
  #pick(): void {
    if (this.#last !== null) {
      this.#batches.push(this.#last.batch.pick(this.#last.offsets));
      this.#last = null;
    }
  }
}

/** Responds with an error. */
export function fail(request: IncomingRequest, error: unknown): void {
  if (error instanceof RaftError) {
    failRequest(request, error);
  } else {
    request.reject(error);
  }
}
