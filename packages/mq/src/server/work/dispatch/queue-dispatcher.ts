import { failRequest, RaftError } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { Reservation } from "@dt/rpc/internal";
import { EntryKind, FAILED_JOBS_LEVEL } from "../../../command/numbers.ts";
import { encodeOffset } from "../../../command/offset.ts";
import {
  encodeLeases,
  encodeLost,
  type SettleRequest,
  type TakeRequest,
} from "../../../command/work.ts";
import { encodeJson } from "../../../group/group-request.ts";
import { encodeWorkChange } from "../../../partition/work-change.ts";
import type { PartitionState } from "../../../partition/partition-state.ts";
import { type WorkQueue } from "../../../partition/work-queues.ts";
import { required } from "../../../required.ts";
import type { PartitionGroup } from "../../partition-group.ts";
import type { PartitionReader } from "../../fetch/partition-reader.ts";
import { rejectRequest } from "../../../rejection.ts";
import { pace } from "../../resources.ts";
import type { ServedPartition } from "../../served-partition.ts";
import { JobDelivery } from "./job-delivery.ts";
import { JOB_BYTES, JobOrder } from "./job-order.ts";
import { settleLeases, withLeaseIds } from "./lease-ids.ts";
import type { QueueReply } from "../../../command/queue.ts";
import { noteEffect } from "../../request-effect.ts";
import { LostTakes } from "./lost-takes.ts";
import { MAX_OPEN, WorkPlan, type JobMessage } from "../plan/work-plan.ts";

/** An indexed queue examines this many new messages without waiting for a request. */
const BACKGROUND_MESSAGES = 2000;
/** No more requests share a log entry once their responses have this size. */
const MAX_HELD_BYTES = 16 << 20;

/** An operation of a queue handle. */
export interface ChangeRequest {
  readonly queue: string;
  /** Makes the queue indexed, so that `change` finds all earlier messages examined. */
  readonly needsIndex: boolean;
  /** Returns a function that computes the response after the plan is stored, or null at the limit of canceled jobs. */
  readonly change: (plan: WorkPlan) => (() => object | Promise<object>) | null;
}

export type WorkMessage =
  | ({ readonly kind: "take" } & TakeRequest)
  | ({ readonly kind: "settle" } & SettleRequest)
  | ({ readonly kind: "change" } & ChangeRequest)
  /** Cancels the messages that are waiting jobs, and removes `finished` if it is a failed job. */
  | {
      readonly kind: "cancel";
      readonly queue: string;
      readonly messages: readonly JobMessage[];
      readonly finished: JobMessage | null;
    }
  /** Records that dead letters were retried. */
  | { readonly kind: "mark"; readonly queue: string; readonly letters: readonly number[] };

/** A client's pending request. */
interface WorkCall {
  readonly request: IncomingRequest;
  readonly message: WorkMessage;
}

/**
 * Turns the requests for one queue of a partition into log entries. Requests that arrive while a log
 * entry is in flight go into the next entry, so each entry is based on the applied state.
 */
export class QueueDispatcher {
  readonly #name: string;
  readonly #group: PartitionGroup;
  readonly #partition: ServedPartition;
  readonly #state: PartitionState;
  readonly #order: JobOrder;
  readonly #delivery: JobDelivery;
  readonly #lostTakes = new LostTakes();
  #calls: WorkCall[] = [];
  #isBusy = false;
  /** The plan that has the current requests. */
  #pending: WorkPlan | null = null;
  /** The last queue that this dispatcher has seen, with its trims and its version. */
  #queue: WorkQueue | undefined;
  #trims = 0;
  #version = 0;
  /** The size of the responses that wait for their log entry. It counts against the memory budget. */
  readonly #memory = new Reservation("responses");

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
    this.#order = new JobOrder(partition, reader);
    this.#delivery = new JobDelivery(this.#order, {
      nodeId: group.nodeId,
      endOffset: () => this.#state.nextOffset,
      queue: () => this.#state.queues.all.get(name),
      awaitsReports: () => this.#lostTakes.awaitsReports,
    });
  }

  /** True while requests are pending. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Retention must not pass a failed job whose retry is not applied yet. Infinity without one. */
  get firstRetried(): number {
    return this.#pending?.firstRetried ?? Infinity;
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
    return this.#delivery.msUntilWork(queue, connection, nowMs);
  }

  /** Returns the current queue, which an earlier leader may have changed. */
  #currentQueue(): WorkQueue | undefined {
    const queue = this.#state.queues.all.get(this.#name);
    const version = queue?.version ?? 0;
    const trims = queue?.trims ?? 0;
    if (version !== this.#version) {
      this.#lostTakes.takeOver(queue);
    }
    if (version !== this.#version || queue !== this.#queue || trims !== this.#trims) {
      this.#queue = queue;
      this.#trims = trims;
      this.#version = version;
      this.#order.reset();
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
        this.#order.reset();
        this.#lostTakes.reset();
        calls.forEach(({ request }) => fail(request, error));
      }
      this.#pending = null;
      this.#memory.resize(0);
    } while (this.#calls.length > 0);
    this.#isBusy = false;
    this.#watch();
  }

  /** Keeps the lanes close to the end of the log while the workers are busy, so that the next take is fast. */
  readonly #watch = (): void => {
    if (this.#isBusy || this.#order.lanes?.isIndexed !== true) {
      return;
    }
    const queue = this.#currentQueue();
    if (queue === undefined || !this.#partition.isLeading) {
      this.#order.reset();
    } else if (this.#state.nextOffset - queue.nextOffset >= BACKGROUND_MESSAGES) {
      this.#start();
    } else {
      this.#partition.waiters.add(this.#watch);
    }
  };

  /**
   * Starts a plan. For an indexed queue, it first examines all messages. For a take, it adds the due jobs to the lanes. That
   * can take several log entries, which all have the same time, so that no job overtakes one that was due earlier.
   */
  async #plan(hasTake: boolean): Promise<WorkPlan> {
    const order = this.#order;
    const endOffset = this.#state.nextOffset;
    const nowMs = this.#partition.timeMs();
    for (;;) {
      const queue = this.#currentQueue();
      const plan = new WorkPlan(queue, this.#state.startOffset, nowMs, this.#state.marks, {
        groupId: this.#group.groupId,
        queue: this.#name,
      });
      const { lanes } = order;
      if (lanes === null || !order.hasLanes(queue)) {
        // The queue may change while the build reads the log, and the lanes would then be stale.
        const before = [queue?.version, queue?.trims].join();
        await order.build(queue, plan);
        if (this.#currentQueue() !== queue || [queue?.version, queue?.trims].join() !== before) {
          order.reset();
        }
        continue;
      }
      plan.lanes = lanes;
      if (lanes.isIndexed) {
        await order.examine(plan, lanes, endOffset);
      }
      const isExamined = !lanes.isIndexed || plan.nextOffset >= endOffset;
      if (isExamined && hasTake) {
        await order.promote(plan, lanes);
      }
      if (isExamined && !plan.isFull) {
        return plan;
      }
      await this.#store(plan);
    }
  }

  /** Leaves in `calls` the requests that fit into one entry, and requeues the rest. */
  async #serve(calls: WorkCall[]): Promise<void> {
    const { nextOffset } = this.#state;
    const plan = await this.#plan(calls.some(({ message }) => message.kind === "take"));
    this.#pending = plan;
    plan.keepsFailed = (this.#group.appliedLevel ?? 0) >= FAILED_JOBS_LEVEL;
    const responses: (() => void)[] = [];
    for (const [at, call] of calls.entries()) {
      if (call.message.kind === "change" && call.message.needsIndex) {
        plan.configure({ isIndexed: true });
      }
      if (plan.isFull || plan.needsLanes || this.#memory.bytes >= MAX_HELD_BYTES) {
        this.#calls = calls.splice(at).concat(this.#calls);
        break;
      }
      responses.push(await this.#apply(plan, call, nextOffset));
    }
    this.#order.dueReader.clear();
    if (plan.nextOffset === nextOffset) {
      this.#order.tailReader.clear();
    }
    if (plan.lanes === null) {
      this.#order.reset();
    }
    await this.#store(plan);
    responses.forEach((respond) => respond());
  }

  /** Adds a request to the plan. Returns a function that responds after the plan is stored. */
  async #apply(
    plan: WorkPlan,
    { request, message }: WorkCall,
    endOffset: number,
  ): Promise<() => void> {
    const rejectAsFull = (): void => rejectRequest(request, "DT_MQ_JOBS_FULL");
    switch (message.kind) {
      case "take":
        return this.#take(plan, request, message);
      case "settle": {
        await pace(message.jobs.length * JOB_BYTES);
        const lost = settleLeases(message.jobs, this.#state.histories, (job) => plan.settle(job));
        return () => request.reply(encodeLost, lost);
      }
      case "cancel": {
        await pace(message.messages.length * JOB_BYTES);
        const count = plan.cancel(plan.withLatest(message.messages));
        if (count === null) {
          return rejectAsFull;
        }
        const removed = plan.removeFailed(message.finished === null ? [] : [message.finished]);
        return () => {
          noteEffect(request, { count: count + removed });
          request.reply(encodeOffset, count + removed);
        };
      }
      case "mark": {
        await pace(message.letters.length * JOB_BYTES);
        const added = plan.ranges.without(message.letters.filter((offset) => offset < endOffset));
        added.forEach((offset) => plan.ranges.add(offset, 1));
        return () => {
          noteEffect(request, { count: added.length, letters: added });
          request.reply(encodeLost, added);
        };
      }
      case "change": {
        const reply = message.change(plan);
        if (reply === null) {
          return rejectAsFull;
        }
        return () =>
          void Promise.resolve(reply())
            .then((response) => {
              noteEffect(request, { count: countIn(response) });
              request.reply(encodeJson, response);
            })
            .catch((error: unknown) => fail(request, error));
      }
    }
  }

  async #take(plan: WorkPlan, request: IncomingRequest, take: TakeRequest): Promise<() => void> {
    const { id, deadLetterTopic } = take;
    const lost = this.#lostTakes;
    // Released jobs join the lanes in the next plan, and this take must not overtake them.
    if (lost.isLost(id) || lost.release(plan, id) || take.count === 0) {
      return () => request.reply(encodeLeases, { jobs: [], batches: [] });
    }
    if (!plan.join(take.tags)) {
      return () => rejectRequest(request, "DT_MQ_QUEUE_TAGS");
    }
    const { settings } = plan.control;
    if (deadLetterTopic !== "" && deadLetterTopic !== settings.deadLetterTopic) {
      plan.configure({ deadLetterTopic });
    }
    const lanes = required(plan.lanes, "the lane order of a take");
    const given = await this.#delivery.give(plan, lanes, take, request.connection);
    if (given instanceof RaftError) {
      return () => fail(request, given);
    }
    const bytes = given.batches.reduce((sum, { length }) => sum + length, 0);
    this.#memory.resize(this.#memory.bytes + bytes);
    const hasMore = plan.nextOffset < this.#state.nextOffset || (lanes.isIndexed && lanes.hasNext);
    if (given.jobs.length === 0 && plan.openCount >= MAX_OPEN && hasMore) {
      return () => rejectRequest(request, "DT_MQ_JOBS_FULL");
    }
    lost.record(plan, id, given.jobs);
    return () => request.reply(encodeLeases, withLeaseIds(given, this.#state.histories));
  }

  async #store(plan: WorkPlan): Promise<void> {
    const change = plan.change(this.#name);
    if (change === null) {
      return;
    }
    plan.assertOnePlace();
    const payload = encodeWorkChange(change);
    const isStored = await new Promise<number>((succeed, reject) => {
      const proposal = {
        succeed: (stored: number): void => {
          if (stored !== 0) {
            // Update the version first, so that woken waiters do not mistake this for another leader's change.
            this.#version = change.version + 1;
            this.#order.changed(plan);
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

/** The number of jobs that an operation has changed. It is unknown while a drain has further pages. */
function countIn(response: object): number | undefined {
  const { count, nextOffset = null } = response as Partial<QueueReply<"drain">>;
  return nextOffset === null ? count : undefined;
}

/** Responds with an error. */
export function fail(request: IncomingRequest, error: unknown): void {
  if (error instanceof RaftError) {
    failRequest(request, error);
  } else {
    request.reject(error);
  }
}
