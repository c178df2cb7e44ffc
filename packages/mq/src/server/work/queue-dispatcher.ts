import { failRequest, RaftError } from "@dt/raft";
import { memoryBudget, type IncomingRequest } from "@dt/rpc";
import { SLICE_BYTES } from "../../batch/slices.ts";
import { EntryKind } from "../../command/numbers.ts";
import {
  encodeGiven,
  encodeLost,
  type Given,
  type GivenJob,
  type SettleRequest,
  type TakeRequest,
} from "../../command/work.ts";
import { encodeWorkChange } from "../../partition/work-change.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { WorkQueue } from "../../partition/work-queues.ts";
import type { PartitionGroup } from "../partition-group.ts";
import type { PartitionReader } from "../fetch/partition-reader.ts";
import { rejectRequest } from "../../rejection.ts";
import { pace } from "../resources.ts";
import { BatchFinder, type OpenBatch } from "./open-batch.ts";
import { DueJobs } from "./due-jobs.ts";
import { WorkPlan } from "./work-plan.ts";

/** At this many open jobs, a queue delivers no new messages until some are complete. */
const MAX_OPEN = 100_000;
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

/** A worker's pending request. */
export interface WorkCall {
  readonly request: IncomingRequest;
  readonly message: TakeRequest | SettleRequest;
}

/**
 * Dispatches the messages of a partition to the workers of one queue. Requests that arrive while a log
 * entry is in flight go into the next entry, so each entry is based on the applied state.
 */
export class QueueDispatcher {
  readonly #due = new DueJobs();
  readonly #name: string;
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  readonly #fresh: BatchFinder;
  readonly #again: BatchFinder;
  #calls: WorkCall[] = [];
  #isBusy = false;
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
    if (!this.#isBusy) {
      this.#isBusy = true;
      // Batch the requests that arrive in one turn.
      setImmediate(() => void this.#run());
    }
  }

  /** No leased or delayed job is due before this time. */
  get dueMs(): number {
    return this.#due.nextMs;
  }

  /** Whether a job can be taken now. */
  hasWork(nowMs: number): boolean {
    const queue = this.#currentQueue();
    if (queue === undefined) {
      return this.#state.nextOffset > this.#state.startOffset;
    }
    const { open, nextOffset } = queue;
    const find = (offset: number) => open.get(offset) ?? null;
    return (
      (nextOffset < this.#state.nextOffset && open.size < MAX_OPEN) ||
      this.#due.first(open, find, nowMs) !== null
    );
  }

  /** Returns the current queue, which an earlier leader may have changed. */
  #currentQueue(): WorkQueue | undefined {
    const queue = this.#state.queues.all.get(this.#name);
    const version = queue?.version ?? 0;
    if (version !== this.#version) {
      this.#version = version;
      this.#due.reset();
    }
    return queue;
  }

  async #run(): Promise<void> {
    while (this.#calls.length > 0) {
      const calls = this.#calls;
      this.#calls = [];
      try {
        await this.#serve(calls);
      } catch (error) {
        this.#due.reset();
        calls.forEach(({ request }) => fail(request, error));
      }
      memoryBudget.release("responses", this.#heldBytes);
      this.#heldBytes = 0;
    }
    this.#isBusy = false;
  }

  /** Leaves in `calls` the requests that fit into one entry, and requeues the rest. */
  async #serve(calls: WorkCall[]): Promise<void> {
    const { startOffset, nextOffset } = this.#state;
    const queue = this.#currentQueue();
    const [tags = []] = calls.flatMap(({ message }) => ("tags" in message ? [message.tags] : []));
    const plan = new WorkPlan(queue, tags, startOffset, Date.now());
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
      } else if (!isSame(message.tags, plan.tags)) {
        responses.push(() => rejectRequest(request, "DT_MQ_QUEUE_TAGS"));
      } else {
        const given = await this.#give(plan, message);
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
    // Only a take creates a queue. A late settle must not recreate a deleted one.
    if (queue !== undefined || calls.some(({ message }) => "tags" in message)) {
      await this.#store(plan);
    }
    responses.forEach((respond) => respond());
  }

  async #give(plan: WorkPlan, { count, leaseMs }: TakeRequest): Promise<Given> {
    const response = new TakeResponse();
    const isOpen = (): boolean => response.jobs.length < count && response.bytes < RESPONSE_BYTES;
    let batch = null as OpenBatch | null;
    let openedBytes = 0;
    const open = async (finder: BatchFinder, offset: number): Promise<OpenBatch | null> => {
      // The response must not retain the previous batch while the next one is decompressed.
      response.pick();
      const opened = await finder.find(offset);
      openedBytes += opened?.cost ?? 0;
      return opened;
    };
    while (isOpen()) {
      const offset = this.#due.first(plan.open, plan.find, plan.nowMs);
      if (offset === null) {
        break;
      }
      if (batch?.has(offset) !== true) {
        if (openedBytes >= MAX_OPENED_BYTES) {
          break;
        }
        batch = await open(this.#again, offset);
      }
      if (batch === null) {
        plan.set(offset, null);
      } else {
        response.add(batch, plan.give(offset, leaseMs));
      }
    }
    const endOffset = Math.min(this.#state.nextOffset, plan.nextOffset + MAX_EXAMINED);
    const hasRoom = (): boolean =>
      isOpen() && plan.openCount < MAX_OPEN && plan.nextOffset < endOffset;
    while (hasRoom() && openedBytes < MAX_OPENED_BYTES) {
      batch = await open(this.#fresh, plan.nextOffset);
      if (batch === null) {
        // Retention deleted the message. The next scan begins at the new start offset.
        break;
      }
      let work = 0;
      while (hasRoom() && plan.nextOffset < batch.endOffset) {
        const offset = plan.nextOffset++;
        if (plan.admit(offset, batch.headersOf(offset))) {
          response.add(batch, plan.give(offset, leaseMs));
        }
        work += JOB_BYTES + batch.byteLength(offset);
        if (work >= SLICE_BYTES) {
          await pace(work);
          work = 0;
        }
      }
      await pace(work);
    }
    return response.toGiven();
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
  readonly jobs: GivenJob[] = [];
  bytes = 0;
  readonly #batches: Buffer[] = [];
  /** The messages of the last batch, which are not copied yet. */
  #last: { readonly batch: OpenBatch; readonly offsets: number[] } | null = null;

  add(batch: OpenBatch, job: GivenJob): void {
    if (this.#last?.batch !== batch) {
      this.pick();
    }
    this.#last ??= { batch, offsets: [] };
    this.#last.offsets.push(job.offset);
    this.jobs.push(job);
    this.bytes += batch.byteLength(job.offset);
  }

  /** Copies the messages out of the last batch. */
  pick(): void {
    if (this.#last !== null) {
      this.#batches.push(this.#last.batch.pick(this.#last.offsets));
      this.#last = null;
    }
  }

  toGiven(): Given {
    this.pick();
    return { jobs: this.jobs, batches: this.#batches };
  }
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((tag) => others.includes(tag));
}

function fail(request: IncomingRequest, error: unknown): void {
  if (error instanceof RaftError) {
    failRequest(request, error);
  } else {
    request.reject(error);
  }
}
