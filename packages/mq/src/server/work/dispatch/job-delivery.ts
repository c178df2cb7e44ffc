// Hot path: per job. Bench: apps/bench mq.
import { RaftError } from "@dt/raft";
import { SLICE_BYTES } from "../../../batch/slices.ts";
import type { Given, TakeRequest } from "../../../command/work.ts";
import type { OpenJob } from "../../../partition/work-change.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";
import { required } from "../../../required.ts";
import { pace } from "../../resources.ts";
import { ControlPlan } from "../plan/control-plan.ts";
import type { DueJobs } from "./due-jobs.ts";
import { isolationOf } from "./isolation.ts";
import { NO_KEY, type JobLanes } from "../plan/job-lanes.ts";
import { JOB_BYTES, MAX_EXAMINED, runnableOf, type JobOrder } from "./job-order.ts";
import type { OpenBatch } from "./open-batch.ts";
import { TakeResponse } from "./take-response.ts";
import { MAX_OPEN, type WorkPlan } from "../plan/work-plan.ts";

/** The number of ranges of delayed jobs that are read per response. */
const MAX_RANGES = 16;
/** The number of due jobs that a plain queue sorts. With more, consecutive jobs would be far apart in the log. */
const MAX_MERGED = 1000;
/** How often a worker that has to wait for an expired job is checked. The job that it waits for may be in another partition. */
const ISOLATION_POLL_MS = 25;

/** What a delivery reads of its node and partition. */
export interface DeliverySource {
  readonly nodeId: number;
  /** The end of the partition. */
  endOffset(): number;
  /** The stored state of the queue. */
  queue(): WorkQueue | undefined;
  /** Whether workers may still report that expired leases never reached them. */
  awaitsReports(): boolean;
}

/** Gives the jobs of one queue to workers: first one whose lease has expired, then the due retries, and then the others in the order of the lanes. */
export class JobDelivery {
  readonly #order: JobOrder;
  readonly #source: DeliverySource;

  constructor(order: JobOrder, source: DeliverySource) {
    this.#order = order;
    this.#source = source;
  }

  /** The time until a worker on `connection` may be able to take a job. It is 0 if it can take one now. */
  msUntilWork(queue: WorkQueue, connection: object, nowMs: number): number {
    const order = this.#order;
    const { open, ranges, nextOffset, control } = queue;
    const limits = control && new ControlPlan(control, nowMs);
    if (limits !== null && limits.msUntilStart > 0) {
      return limits.msUntilStart;
    }
    const find = (offset: number) => open.get(offset) ?? null;
    const dueMsOf = (jobs: DueJobs<OpenJob>): number =>
      jobs.first(open, find, nowMs) === null ? jobs.nextMs : nowMs;
    const expired = find(order.expired.first(open, find, nowMs) ?? -1);
    const isAdmitted = expired !== null && this.#admits(expired, connection, nowMs);
    const admittedMs = isAdmitted ? nowMs : nowMs + ISOLATION_POLL_MS;
    // An expired job still has its slot, so the concurrency limit does not delay it.
    const times = [expired === null ? order.expired.nextMs : admittedMs];
    if (limits?.hasSlot(queue.leased) ?? true) {
      times.push(dueMsOf(order.retries), dueMsOf(order.deferred));
      const hasWaiting = order.lanes?.hasNext ?? (control?.waiting.size ?? 0) > 0;
      if (open.size >= MAX_OPEN) {
        times.push(dueMsOf(order.whenFull));
      } else if (hasWaiting || nextOffset < this.#source.endOffset()) {
        return 0;
      } else {
        const range = order.ranges.first(ranges, (id) => ranges.get(id) ?? null, nowMs);
        times.push(range === null ? order.ranges.nextMs : nowMs);
      }
    }
    return Math.min(...times) - nowMs;
  }

  /**
   * At a gap in the log, a plain queue gives the jobs before it. Without any, it returns the error, so that the plan's other
   * requests succeed. An indexed queue rejects, because its order depends on the unreadable jobs.
   */
  async give(
    plan: WorkPlan,
    lanes: JobLanes,
    take: TakeRequest,
    connection: object,
  ): Promise<Given | RaftError> {
    const response = new TakeResponse(plan, take);
    plan.makeRoom();
    try {
      await this.#giveExpired(plan, response, connection);
      await this.#giveDue(plan, response, this.#order.retries);
      await (lanes.isIndexed
        ? this.#giveIndexed(plan, lanes, response)
        : this.#giveMerged(plan, lanes, response));
      if (plan.openCount >= MAX_OPEN) {
        await this.#giveDue(plan, response, this.#order.whenFull);
      }
    } catch (error) {
      if (lanes.isIndexed || !(error instanceof RaftError && error.code === "DT_RAFT_INCOMPLETE")) {
        throw error;
      }
      // The unreadable job may have left its lane.
      this.#order.reset();
      if (response.toGiven().jobs.length === 0) {
        return error;
      }
    }
    return response.toGiven();
  }

  /** Delivers at most one job whose lease has expired. It still counts against the concurrency limit, so it needs no free slot. */
  async #giveExpired(plan: WorkPlan, response: TakeResponse, connection: object): Promise<void> {
    const { expired, dueReader } = this.#order;
    let offset: number | null;
    while ((offset = expired.first(plan.open, plan.find, plan.nowMs)) !== null) {
      if (plan.control.isCanceled(offset)) {
        plan.finish(offset, "canceled");
      } else if (plan.lanes?.hasSuccessor(offset, plan) === true) {
        plan.drop(offset);
      } else {
        break;
      }
    }
    if (offset === null || !response.hasRoom || plan.control.msUntilStart > 0) {
      return;
    }
    const suspect = offset;
    const job = required(plan.find(suspect), "the expired job");
    if (this.#admits(job, connection, plan.nowMs)) {
      isolationOf(connection).add(
        job,
        () => this.#source.queue()?.open.get(suspect),
        plan.nowMs,
        response.leaseMs,
      );
      response.add(await response.open(dueReader, suspect), suspect);
    }
  }

  #admits(expired: OpenJob, connection: object, nowMs: number): boolean {
    return (
      !this.#source.awaitsReports() &&
      isolationOf(connection).admits(expired, this.#source.nodeId, nowMs)
    );
  }

  /** Delivers open jobs in the order of their due times. */
  async #giveDue(plan: WorkPlan, response: TakeResponse, jobs: DueJobs<OpenJob>): Promise<void> {
    let batch = null as OpenBatch | null;
    while (response.isOpen) {
      const offset = jobs.first(plan.open, plan.find, plan.nowMs);
      if (offset === null) {
        return;
      }
      if (batch?.has(offset) !== true) {
        if (!response.mayOpen) {
          return;
        }
        batch = await response.open(this.#order.dueReader, offset);
      }
      response.add(batch, offset);
    }
  }

  async #giveIndexed(plan: WorkPlan, lanes: JobLanes, response: TakeResponse): Promise<void> {
    let batch = null as OpenBatch | null;
    for (let left = MAX_EXAMINED; left > 0 && response.wantsMore; left--) {
      const offset = lanes.next(plan);
      if (offset === null) {
        return;
      }
      if (batch?.has(offset) !== true) {
        batch = await response.open(this.#order.laneReader, offset);
      }
      const job = runnableOf(lanes, batch, offset);
      const open = plan.find(offset);
      if (batch === null || !plan.hasTag(job.headers)) {
        plan.drop(offset, batch === null ? undefined : job.headers);
      } else if (open !== null && open.tries > 0) {
        response.add(batch, offset);
      } else if (!lanes.holdBack(job, open)) {
        plan.control.setWaiting(offset, false);
        lanes.start(offset, job.headers, job.key);
        response.add(batch, offset);
      }
    }
  }

  /**
   * Without an index, the lanes lack the unread messages and the ranges. All three are sorted by time, so this merges them.
   * The work for one response is limited, so thousands of overdue jobs start only roughly in the order of their due times.
   */
  async #giveMerged(plan: WorkPlan, lanes: JobLanes, response: TakeResponse): Promise<void> {
    const order = this.#order;
    const endOffset = Math.min(this.#source.endOffset(), plan.nextOffset + MAX_EXAMINED);
    let rangesLeft = MAX_RANGES;
    let batch = null as OpenBatch | null;
    while (response.wantsMore) {
      const id = rangesLeft > 0 && !plan.isFull ? order.firstRange(plan) : null;
      if (id !== null && precedesLanes(plan, lanes, id)) {
        rangesLeft--;
        batch = null;
        await order.promoteRange(plan, lanes, id, (offset) =>
          response.open(order.dueReader, offset),
        );
        continue;
      }
      const { nextOffset } = plan;
      if (nextOffset < endOffset) {
        await this.#giveFresh(plan, lanes, response, endOffset);
        batch = plan.nextOffset === nextOffset ? batch : null;
      }
      if (!lanes.hasNext || plan.needsLanes || !response.wantsMore) {
        return;
      }
      const offset = lanes.next(plan);
      if (offset !== null) {
        if (batch?.has(offset) !== true) {
          batch = await response.open(order.laneReader, offset);
        }
        response.add(batch, offset);
      }
    }
  }

  /** Examines the new messages that arrived before the first job of the lanes was due. The first one with a priority or a unique id makes the queue indexed. */
  async #giveFresh(
    plan: WorkPlan,
    lanes: JobLanes,
    response: TakeResponse,
    endOffset: number,
  ): Promise<void> {
    const { tailReader } = this.#order;
    const hasRoom = (): boolean =>
      response.isOpen && plan.openCount < MAX_OPEN && plan.nextOffset < endOffset;
    let firstMs = lanes.first?.[0] ?? Infinity;
    while (hasRoom() && response.mayOpen) {
      const known = tailReader.peek(plan.nextOffset);
      if (known !== null && known.stampMs >= firstMs) {
        return;
      }
      const batch = await response.open(tailReader, plan.nextOffset);
      if (batch === null || batch.stampMs >= firstMs) {
        // If retention deleted the message, the next scan begins at the new start offset.
        return;
      }
      let work = 0;
      while (hasRoom() && plan.nextOffset < batch.endOffset) {
        const offset = plan.nextOffset;
        const headers = batch.headersOf(offset);
        if ((headers.priority ?? headers.unique) !== undefined) {
          plan.configure({ isIndexed: true });
          return;
        }
        plan.nextOffset++;
        const isDue = plan.admit(offset, headers);
        if (isDue && headers.dueMs <= batch.stampMs) {
          response.add(batch, offset);
        } else if (isDue) {
          plan.enqueue({ offset, headers, key: NO_KEY }, headers.dueMs);
          firstMs = Math.min(firstMs, headers.dueMs);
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
}

/** Whether a due range may have a job that starts before those in the lanes. */
function precedesLanes(plan: WorkPlan, lanes: JobLanes, id: number): boolean {
  const { first } = lanes;
  if (first === null) {
    return true;
  }
  const [timeMs, offset] = first;
  // Long lanes are worked off first. Postponed jobs return, so they would keep the lanes long forever.
  if (lanes.size >= MAX_MERGED && plan.find(offset)?.isPostponed !== true) {
    return false;
  }
  const dueMs = plan.ranges.find(id)?.dueMs ?? Infinity;
  return dueMs < timeMs || (dueMs === timeMs && (plan.ranges.offsetsOf(id)[0] ?? 0) < offset);
}
