import { RaftError } from "@dt/raft";
import { NO_JOB_HEADERS } from "../../../batch/job-headers.ts";
import { JOB_STATES } from "../../../command/work.ts";
import type { DelayedRange } from "../../../partition/delayed-range.ts";
import type { OpenJob } from "../../../partition/work-change.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";
import type { PartitionReader } from "../../fetch/partition-reader.ts";
import { pace } from "../../resources.ts";
import type { ServedPartition } from "../../served-partition.ts";
import { DueJobs } from "./due-jobs.ts";
import { isDeferred, JobLanes, NO_KEY, type RunnableJob } from "../plan/job-lanes.ts";
import { LaneReader } from "./lane-reader.ts";
import { BatchFinder, type OpenBatch } from "./open-batch.ts";
import { candidates } from "../plan/unfinished-jobs.ts";
import type { WorkPlan } from "../plan/work-plan.ts";

/** The number of messages examined per plan or response, including those with other tags. */
export const MAX_EXAMINED = 10_000;
/** The work of examining or settling one job, for `pace`. */
export const JOB_BYTES = 64;
const INDEXED_JOB_BYTES = 256;
/** The number of jobs that are indexed between two calls of `pace`. */
const PACED_JOBS = 256;
/** The number of jobs that are read at a time to build the lanes. */
const BUILD_PAGE = 100_000;
/** Lanes with this many removed jobs, and more of them than unfinished ones, are built again. */
const MAX_REMOVED = 100_000;

/** What a leader knows about the order of a queue's jobs. It moves each job that becomes runnable into the lanes. */
export class JobOrder {
  /** The jobs whose lease has expired. */
  readonly expired: DueJobs<OpenJob> = new DueJobs(({ isLeased }) => isLeased === true);
  /** The failed jobs. They start before the jobs in the lanes. */
  readonly retries: DueJobs<OpenJob> = new DueJobs(
    (job) => job.isLeased !== true && !isDeferred(job),
  );
  /** The delayed and postponed open jobs that are in no lane yet. */
  readonly deferred: DueJobs<OpenJob> = new DueJobs(
    (job, offset) => isDeferred(job) && this.lanes?.hasOpen(offset, job) !== true,
  );
  /** The jobs in the lanes that can start although the queue has too many open jobs. */
  readonly whenFull: DueJobs<OpenJob> = new DueJobs(
    (job) => isDeferred(job) && (job.tries > 0 || this.lanes?.isIndexed === false),
  );
  readonly ranges: DueJobs<Pick<DelayedRange, "dueMs">> = new DueJobs();
  /** These read new messages, those of due retries and ranges, and the messages of the lanes. */
  readonly tailReader: BatchFinder;
  readonly dueReader: BatchFinder;
  readonly laneReader: LaneReader;
  /** Null until this leader has built them. */
  lanes: JobLanes | null = null;
  readonly #partition: ServedPartition;

  constructor(partition: ServedPartition, reader: PartitionReader) {
    this.#partition = partition;
    this.tailReader = new BatchFinder(reader);
    this.dueReader = new BatchFinder(reader);
    this.laneReader = new LaneReader(reader);
  }

  /** Call when a plan has failed, or another leader may have changed the queue. */
  reset(): void {
    this.lanes = null;
    [this.expired, this.retries, this.deferred, this.whenFull, this.ranges].forEach((each) =>
      each.reset(),
    );
  }

  /** Call when a plan is stored. */
  changed({ dueMs, ranges }: WorkPlan): void {
    this.expired.changed(dueMs);
    this.retries.changed(dueMs);
    this.deferred.changed(dueMs);
    this.whenFull.changed(dueMs);
    this.ranges.changed(ranges.dueMs);
  }

  /** Whether the lanes fit the queue. */
  hasLanes(queue: WorkQueue | undefined): boolean {
    const unfinished = (queue?.control?.waiting.size ?? 0) + (queue?.open.size ?? 0);
    const isIndexed = queue?.control?.settings.isIndexed === true;
    return this.lanes?.isIndexed === isIndexed && this.lanes.size <= 2 * unfinished + MAX_REMOVED;
  }

  /** For an indexed queue, this reads the headers of all unfinished jobs. Reset the order if the queue changes meanwhile. */
  async build(queue: WorkQueue | undefined, plan: WorkPlan): Promise<void> {
    const { isIndexed, keyConcurrency } = plan.control.settings;
    const lanes = new JobLanes(isIndexed, keyConcurrency);
    this.reset();
    if (isIndexed && queue !== undefined) {
      for (let from = this.#partition.state.startOffset; from < queue.nextOffset;) {
        const page = candidates(queue, JOB_STATES, from, queue.nextOffset, BUILD_PAGE, plan.nowMs);
        await this.#indexPage(plan, lanes, page.offsets);
        from = page.nextOffset;
      }
    }
    this.lanes = lanes;
  }

  async #indexPage(plan: WorkPlan, lanes: JobLanes, offsets: Float64Array): Promise<void> {
    if (!this.#partition.isLeading) {
      // The new leader's changes would restart the build forever.
      throw new RaftError({ code: "DT_RAFT_NOT_READY" });
    }
    let batch = null as OpenBatch | null;
    for (const [at, offset] of offsets.entries()) {
      if (batch?.has(offset) !== true) {
        batch = await this.tailReader.find(offset);
      }
      if (batch !== null) {
        indexJob(plan, lanes, batch, offset);
      }
      if (at % PACED_JOBS === 0) {
        await pace(PACED_JOBS * INDEXED_JOB_BYTES);
      }
    }
  }

  /** Adds new messages to the lanes of an indexed queue, as many as fit into the plan. */
  async examine(plan: WorkPlan, lanes: JobLanes, lastOffset: number): Promise<void> {
    const endOffset = Math.min(lastOffset, plan.nextOffset + MAX_EXAMINED);
    while (plan.nextOffset < endOffset && !plan.isFull) {
      const batch = await this.tailReader.find(plan.nextOffset);
      if (batch === null) {
        // A trim deleted the message. The next plan begins at the new start offset.
        return;
      }
      const end = Math.min(endOffset, batch.endOffset, plan.nextOffset + PACED_JOBS);
      let work = 0;
      while (plan.nextOffset < end) {
        const job = runnableOf(lanes, batch, plan.nextOffset++);
        if (plan.admit(job.offset, job.headers)) {
          plan.enqueue(job, lanes.timeOf(job.headers.dueMs, batch.stampMs));
        }
        work += INDEXED_JOB_BYTES + batch.byteLength(job.offset);
      }
      await pace(work);
    }
  }

  /**
   * Adds the due jobs to the lanes, as many as fit into the plan. Any range of an indexed queue may have an urgent job, so
   * all due ones are read. Another queue reads a range when its turn comes.
   */
  async promote(plan: WorkPlan, lanes: JobLanes): Promise<void> {
    for (let count = 1; !plan.isFull; count++) {
      const offset = this.deferred.first(plan.open, plan.find, plan.nowMs);
      if (offset === null) {
        break;
      }
      if (this.lanes !== lanes) {
        // A trim or another leader has changed the queue, so the job would be found forever.
        throw new RaftError({ code: "DT_RAFT_NOT_READY" });
      }
      const batch = lanes.isIndexed ? await this.laneReader.find(offset) : null;
      this.#enqueueOpen(plan, runnableOf(lanes, batch, offset));
      if (count % PACED_JOBS === 0) {
        await pace(PACED_JOBS * INDEXED_JOB_BYTES);
      }
    }
    while (lanes.isIndexed && !plan.isFull) {
      const id = this.firstRange(plan);
      if (id === null) {
        return;
      }
      await this.promoteRange(plan, lanes, id, (offset) => this.dueReader.find(offset));
    }
  }

  /** The id of the range that is most overdue, or null. */
  firstRange({ ranges, nowMs }: WorkPlan): number | null {
    return this.ranges.first(ranges.stored, ranges.find, nowMs);
  }

  /** Reads the due times of a range from the log, and adds its due jobs to the lanes. */
  async promoteRange(
    plan: WorkPlan,
    lanes: JobLanes,
    id: number,
    read: BatchFinder["find"],
  ): Promise<void> {
    const dueTimes: number[] = [];
    const due = new Map<number, RunnableJob>();
    let batch = null as OpenBatch | null;
    for (const offset of plan.ranges.offsetsOf(id)) {
      if (batch?.has(offset) !== true) {
        batch = await read(offset);
      }
      // A deleted message counts as due, and is dropped on delivery.
      const dueMs = batch?.dueMsOf(offset) ?? 0;
      dueTimes.push(dueMs);
      if (dueMs <= plan.nowMs) {
        due.set(offset, runnableOf(lanes, lanes.isIndexed ? batch : null, offset));
      }
    }
    await pace(dueTimes.length * JOB_BYTES);
    plan.promote(id, dueTimes);
    for (let offset; (offset = plan.firstPromoted()) !== null;) {
      this.#enqueueOpen(plan, due.get(offset) ?? runnableOf(lanes, null, offset));
    }
  }

  #enqueueOpen(plan: WorkPlan, job: RunnableJob): void {
    // A trim may have dropped the job while its message was read.
    const open = plan.find(job.offset);
    if (open !== null) {
      plan.enqueue(job, open.dueMs);
    }
  }
}

function indexJob(plan: WorkPlan, lanes: JobLanes, batch: OpenBatch, offset: number): void {
  const job = runnableOf(lanes, batch, offset);
  lanes.register(offset, job.headers);
  if (plan.isWaiting(offset)) {
    lanes.add(job, lanes.timeOf(Math.min(job.headers.dueMs, plan.nowMs), batch.stampMs));
  } else if ((plan.open.get(offset)?.tries ?? 0) > 0) {
    lanes.start(offset, job.headers, job.key);
  }
}

/** Without a batch, the job has no headers. */
export function runnableOf(lanes: JobLanes, batch: OpenBatch | null, offset: number): RunnableJob {
  const key = batch !== null && lanes.usesKeys ? batch.keyOf(offset) : NO_KEY;
  return { offset, headers: batch?.headersOf(offset) ?? NO_JOB_HEADERS, key };
}
