// Hot path: per job of an indexed queue. Bench: apps/bench mq.
//
// The lanes of a million waiting jobs take this much heap, and this much processor time to build:
// - with priorities or few keys: 20 MB, about 1 second
// - each with its own key: 110 MB, about 2 seconds
// - each with a unique id: 100 MB, about 5 seconds
//
// Two keys with the same CRC-32 share their turn and their limit. Two unique ids with the same 72 bits of SHA-256 count as
// duplicates. With a million unfinished jobs, that probability is below 1e-15 per send.
import { PRIORITIES, type JobHeaders } from "../../../batch/job-headers.ts";
import type { OpenJob } from "../../../partition/work-change.ts";
import { required } from "../../../required.ts";
import { pushJob, shiftJob, type Lane } from "./lane.ts";

/** The key of all jobs that no limit per key applies to. */
export const NO_KEY = 0;
/** 72 bits of an id's hash. A string of this length is a copy, which does not retain the whole hash. */
const ID_CHARS = 12;
/** Added to the key of a postponed job. That job already counts for its key, so its lane has no limit. */
const POSTPONED_KEY = 2 ** 32;

/** A job that has become runnable. */
export interface RunnableJob {
  readonly offset: number;
  readonly headers: JobHeaders;
  readonly key: number;
}

/** Tells whether an entry of a lane is still current. */
interface JobStates {
  isWaiting(offset: number): boolean;
  find(offset: number): OpenJob | null;
}

class Fifo {
  #items: number[] = [];
  #head = 0;

  get isEmpty(): boolean {
    return this.#head === this.#items.length;
  }

  push(item: number): void {
    this.#items.push(item);
  }

  /** Requires an item. */
  shift(): number {
    const item = this.#items[this.#head++] as number;
    if (this.#head >= 32 && 2 * this.#head >= this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return item;
  }
}

/** The waiting jobs of one priority. Each key of `lanes` is either in `turns` or in `blocked`. */
class Level {
  readonly lanes = new Map<number, Lane>();
  readonly turns: Fifo = new Fifo();
  /** The keys that were at their limit in their turn. */
  readonly blocked = new Set<number>();
}

/**
 * The order in which the runnable jobs of a queue start: by priority, within a priority one job of each key in turn, and
 * within a key by the time at which they became runnable. It also finds unique jobs by id. Only the leader has it, and
 * derives it from the log and the queue's state. A key is a checksum.
 */
export class JobLanes {
  /** False if the lanes have only the due open jobs, without their headers. The other jobs are then read in log order. */
  readonly isIndexed: boolean;
  /** The number of offsets in the lanes. A removed job stays in its lane until its turn. */
  size = 0;
  /** The time of the job that `next` has returned last. */
  lastMs = 0;
  readonly #keyConcurrency: number | null;
  /** The due times of the open jobs in the lanes. */
  readonly #open = new Map<number, number>();
  #arrivalMs = 0;
  /** In descending order. The first one has the jobs of `runNow`. */
  readonly #levels = Array.from({ length: PRIORITIES.length + 1 }, () => new Level());
  /** The offsets of the unfinished unique jobs. */
  readonly #unique = new Map<string, number>();
  /** The jobs that have started and not finished, if they have a key or are unique. */
  readonly #started = new Map<number, { readonly key: number; readonly id: string | null }>();
  /** The number of those jobs by key. */
  readonly #counts = new Map<number, number>();

  /** The unique ones of those jobs. `successor` returns a debounced job to its lane. */
  readonly #running = new Map<string, { readonly offset: number; successor?: () => void }>();

  constructor(isIndexed: boolean, keyConcurrency: number | null) {
    this.isIndexed = isIndexed;
    this.#keyConcurrency = keyConcurrency;
  }

  get usesKeys(): boolean {
    return this.#keyConcurrency !== null;
  }

  /** False if `next` would certainly return null. */
  get hasNext(): boolean {
    return this.#levels.some(({ turns }) => !turns.isEmpty);
  }

  /** The time and the offset of the first job, in lanes without an index. A job of `runNow` has the time 0. */
  get first(): readonly [timeMs: number, offset: number] | null {
    for (const [at, { lanes }] of this.#levels.entries()) {
      const lane = lanes.get(NO_KEY);
      if (lane !== undefined) {
        return [at === 0 ? 0 : (lane[0] as number), lane[1] as number];
      }
    }
    return null;
  }

  /**
   * The time at which a due message became runnable. Call it in log order. Messages without a delay keep that order,
   * even if the leader's clock has gone back between them.
   */
  timeOf(dueMs: number, stampMs: number): number {
    this.#arrivalMs = Math.max(this.size === 0 ? 0 : this.#arrivalMs, stampMs);
    return dueMs > stampMs ? dueMs : this.#arrivalMs;
  }

  hasOpen(offset: number, { dueMs }: OpenJob): boolean {
    return this.#open.get(offset) === dueMs;
  }

  /** Adds a due job that stays an open job. With `isFirst`, it overtakes all priorities. */
  addOpen(job: RunnableJob, { tries, dueMs }: OpenJob, isFirst: boolean): void {
    const key = tries > 0 && job.key !== NO_KEY ? job.key + POSTPONED_KEY : job.key;
    this.#open.set(job.offset, dueMs);
    this.add({ ...job, key }, dueMs, isFirst);
  }

  /** Adds a job that became runnable at `timeMs`. */
  add({ offset, headers, key }: RunnableJob, timeMs: number, isFirst: boolean = false): void {
    const priority = (this.isIndexed ? headers.priority : undefined) ?? "normal";
    const at = isFirst ? 0 : PRIORITIES.length - PRIORITIES.indexOf(priority);
    const { lanes, turns } = required(this.#levels[at], "the level of a priority");
    const lane = lanes.get(key);
    this.size++;
    if (lane === undefined) {
      lanes.set(key, [timeMs, offset]);
      turns.push(key);
    } else {
      pushJob(lane, timeMs, offset);
    }
  }

  /** Removes and returns the job whose turn it is, or null if none may start. */
  next(jobs: JobStates): number | null {
    for (const { lanes, turns, blocked } of this.#levels) {
      while (!turns.isEmpty) {
        const key = turns.shift();
        if ((this.#counts.get(key) ?? 0) >= (this.#keyConcurrency ?? Infinity)) {
          blocked.add(key);
          continue;
        }
        const lane = required(lanes.get(key), "the lane whose turn it is");
        const timeMs = lane[0] as number;
        const offset = lane[1] as number;
        shiftJob(lane);
        this.size--;
        if (lane.length === 0) {
          lanes.delete(key);
        } else {
          turns.push(key);
        }
        this.lastMs = timeMs;
        if (jobs.isWaiting(offset) || this.#takeOpen(offset, timeMs, jobs)) {
          return offset;
        }
        if (!this.isIndexed) {
          // The caller compares the next job with the unread messages first.
          return null;
        }
      }
    }
    return null;
  }

  #takeOpen(offset: number, timeMs: number, jobs: JobStates): boolean {
    if (this.#open.get(offset) !== timeMs) {
      return false;
    }
    this.#open.delete(offset);
    const job = jobs.find(offset);
    return job !== null && job.dueMs === timeMs && isDeferred(job);
  }

  /**
   * Sets the job that `next` has returned aside, until the started job with its id has finished. Returns false if there is
   * no such job. `open` is its state if `runNow` has made it an open job.
   */
  holdBack(job: RunnableJob, open: OpenJob | null): boolean {
    const running = this.#running.get(uniqueIdOf(job.headers) ?? "");
    if (running === undefined) {
      return false;
    }
    const { lastMs } = this;
    if (open !== null) {
      this.#open.set(job.offset, lastMs);
    }
    // An earlier successor was replaced by this one.
    running.successor = () => this.add(job, lastMs, open !== null);
    return true;
  }

  /** Records an unfinished job under its id, if it is unique. */
  register(offset: number, headers: JobHeaders): void {
    const id = uniqueIdOf(headers);
    if (id !== null) {
      this.#unique.set(id, offset);
    }
  }

  /** The offset of the latest unfinished unique job with the id of this message. */
  original(
    headers: JobHeaders,
    jobs: { isUnfinished(offset: number): boolean },
  ): number | undefined {
    const id = uniqueIdOf(headers) ?? "";
    const latest = this.#unique.get(id);
    // A trim or a removal may have dropped the latest one.
    return latest !== undefined && jobs.isUnfinished(latest)
      ? latest
      : this.#running.get(id)?.offset;
  }

  /** Whether a later version of a started job is unfinished. */
  hasSuccessor(offset: number, jobs: { isUnfinished(offset: number): boolean }): boolean {
    const id = this.#started.get(offset)?.id ?? null;
    const latest = id === null ? undefined : this.#unique.get(id);
    return latest !== undefined && latest > offset && jobs.isUnfinished(latest);
  }

  /** Call at a job's first delivery. */
  start(offset: number, headers: JobHeaders, key: number): void {
    const id = uniqueIdOf(headers);
    if (key !== NO_KEY || id !== null) {
      this.#started.set(offset, { key, id });
    }
    if (id !== null) {
      this.#running.set(id, { offset });
    }
    if (key !== NO_KEY) {
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    }
  }

  /** Frees the id and the key of a job. A job that has not started needs its headers. */
  finish(offset: number, headers?: JobHeaders): void {
    const started = this.#started.get(offset);
    const id = headers === undefined ? (started?.id ?? null) : uniqueIdOf(headers);
    if (id !== null && this.#unique.get(id) === offset) {
      this.#unique.delete(id);
    }
    const running = id === null ? undefined : this.#running.get(id);
    if (id !== null && running?.offset === offset) {
      this.#running.delete(id);
      running.successor?.();
    }
    this.#started.delete(offset);
    if (started === undefined || started.key === NO_KEY) {
      return;
    }
    const { key } = started;
    const count = required(this.#counts.get(key), "the count of a started key") - 1;
    if (count === 0) {
      this.#counts.delete(key);
    } else {
      this.#counts.set(key, count);
    }
    for (const { turns, blocked } of this.#levels) {
      if (blocked.delete(key)) {
        turns.push(key);
      }
    }
  }
}

/** Whether an open job is delayed or postponed. The others are leased, or wait for a retry. */
export function isDeferred({ tries, isLeased, isPostponed }: OpenJob): boolean {
  return isLeased !== true && (tries === 0 || isPostponed === true);
}

function uniqueIdOf({ unique, idHash, retryOf }: JobHeaders): string | null {
  return (unique === undefined ? retryOf : idHash)?.slice(0, ID_CHARS) ?? null;
}
