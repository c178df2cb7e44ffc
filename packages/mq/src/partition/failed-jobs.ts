import { ByteReader, ByteWriter } from "@dt/codec";
import { BLOCK_MESSAGES } from "./job-notes.ts";

/** A job that has failed for good. */
export interface Failure {
  readonly offset: number;
  readonly timeMs: number;
  /** The log entry with its `FailureDetails`. That entry follows the job's message, so the log keeps it as long. */
  readonly index: number;
}

/** What only the log has about a failed job. */
export interface FailureDetails {
  readonly tries: number;
  readonly deliveries: number;
  readonly durationMs: number | undefined;
  readonly error: string;
}

/** The failed jobs among `BLOCK_MESSAGES` consecutive offsets. */
interface Block {
  /** For each job, the differences `offset · time · index` to the previous one, in base64. */
  readonly text: string;
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The failed jobs of a queue. It has no size limit, because a job takes only 4 to 10 bytes. */
export class FailedJobs {
  /** By offset divided by `BLOCK_MESSAGES`. */
  readonly #blocks = new Map<number, Block>();
  #size = 0;
  /** The block that was used last. */
  #decoded: { readonly number: number; readonly jobs: Map<number, Failure> } | null = null;
  #isChanged = false;

  get size(): number {
    return this.#size;
  }

  get blocks(): ReadonlyMap<number, Block> {
    return this.#blocks;
  }

  get(offset: number): Failure | undefined {
    const number = blockOf(offset);
    return this.#blocks.has(number) ? this.#open(number).get(offset) : undefined;
  }

  /** Adds jobs, and removes those that map to null. */
  assign(changes: ReadonlyMap<number, Failure | null>): void {
    for (const [offset, job] of [...changes].toSorted(([a], [b]) => a - b)) {
      const jobs = this.#open(blockOf(offset));
      this.#isChanged = true;
      if (job === null) {
        jobs.delete(offset);
      } else {
        jobs.set(offset, job);
      }
    }
    this.#close();
  }

  /** Adds the `text` of a block from a snapshot. */
  restore(number: number, text: string): void {
    this.#store(number, decode(text));
  }

  /** Drops the jobs before `startOffset`. */
  trim(startOffset: number): void {
    const first = blockOf(startOffset);
    for (const number of this.#blocks.keys()) {
      if (number <= first) {
        const jobs = number < first ? [] : this.#jobsOf(number);
        this.#decoded = null;
        this.#store(
          number,
          jobs.filter(({ offset }) => offset >= startOffset),
        );
      }
    }
  }

  /** The lowest offset of a job that has failed at or after `oldestMs`, or Infinity. */
  firstSince(oldestMs: number): number {
    let first = Infinity;
    for (const [number, { lastMs }] of this.#blocks) {
      first = lastMs >= oldestMs ? Math.min(first, number) : first;
    }
    const jobs = this.#jobsOf(first);
    return jobs.find(({ timeMs }) => timeMs >= oldestMs)?.offset ?? Infinity;
  }

  /** The lowest offsets from `from` on, ascending: all of them, or at least `count`. */
  slice(from: number, count: number): number[] {
    const offsets: number[] = [];
    for (const number of Float64Array.from(this.#blocks.keys()).sort()) {
      if (number >= blockOf(from) && offsets.length < count) {
        offsets.push(
          ...this.#jobsOf(number).flatMap(({ offset }) => (offset < from ? [] : offset)),
        );
      }
    }
    return offsets;
  }

  /** The first `count` jobs that follow `last` in the order of `newestFirst`. */
  after(last: Ended, count: number): Failure[] {
    const blocks = Array.from(this.#blocks, ([number, { firstMs, lastMs }]) => ({
      number,
      oldest: { timeMs: firstMs, offset: number * BLOCK_MESSAGES },
      newest: { timeMs: lastMs, offset: (number + 1) * BLOCK_MESSAGES - 1 },
    })).filter(({ oldest }) => newestFirst(last, oldest) < 0);
    let found: Failure[] = [];
    for (const { number, newest } of blocks.toSorted((a, b) => newestFirst(a.newest, b.newest))) {
      const end = found[count - 1];
      if (end !== undefined && newestFirst(end, newest) < 0) {
        break;
      }
      const jobs = this.#jobsOf(number).filter(
        (job) => newestFirst(last, job) < 0 && (end === undefined || newestFirst(job, end) < 0),
      );
      found = found.concat(jobs).toSorted(newestFirst).slice(0, count);
    }
    return found;
  }

  #jobsOf(number: number): Failure[] {
    return decode(this.#blocks.get(number)?.text ?? "");
  }

  #open(number: number): Map<number, Failure> {
    if (this.#decoded?.number !== number) {
      this.#close();
      this.#decoded = {
        number,
        jobs: new Map(this.#jobsOf(number).map((job) => [job.offset, job])),
      };
    }
    return this.#decoded.jobs;
  }

  #close(): void {
    if (this.#decoded !== null && this.#isChanged) {
      const jobs = [...this.#decoded.jobs.values()].toSorted((a, b) => a.offset - b.offset);
      this.#store(this.#decoded.number, jobs);
      this.#isChanged = false;
    }
  }

  #store(number: number, jobs: readonly Failure[]): void {
    this.#size += jobs.length - (this.#blocks.get(number)?.count ?? 0);
    if (jobs.length === 0) {
      this.#blocks.delete(number);
    } else {
      const times = jobs.map(({ timeMs }) => timeMs);
      const [firstMs, lastMs] = [Math.min(...times), Math.max(...times)];
      this.#blocks.set(number, { text: encode(jobs), count: jobs.length, firstMs, lastMs });
    }
  }
}

type Ended = Pick<Failure, "offset" | "timeMs">;

/** The order in which finished jobs are listed. */
export function newestFirst(a: Ended, b: Ended): number {
  return b.timeMs - a.timeMs || b.offset - a.offset;
}

/** It is no JSON, whose escapes could make an entry too large. */
export function formatDetails({ tries, deliveries, durationMs, error }: FailureDetails): string {
  return `${tries} ${deliveries} ${durationMs ?? ""} ${error}`;
}

export function parseDetails(text: string): FailureDetails {
  const head = text.split(" ", 3);
  return {
    tries: Number(head[0]),
    deliveries: Number(head[1]),
    durationMs: head[2] === "" ? undefined : Number(head[2]),
    error: text.slice(head.join(" ").length + 1),
  };
}

function blockOf(offset: number): number {
  return Math.floor(offset / BLOCK_MESSAGES);
}

const ORIGIN: Failure = { offset: 0, timeMs: 0, index: 0 };

function encode(jobs: readonly Failure[]): string {
  const out = new ByteWriter(32 + 4 * jobs.length);
  let before = ORIGIN;
  for (const job of jobs) {
    out.varint(job.offset - before.offset);
    out.zigzag(job.timeMs - before.timeMs);
    out.zigzag(job.index - before.index);
    before = job;
  }
  return out.buf.toString("base64", 0, out.pos);
}

function decode(text: string): Failure[] {
  const bytes = Buffer.from(text, "base64");
  const input = new ByteReader().attach(bytes, 0, bytes.length);
  const jobs: Failure[] = [];
  for (let job = ORIGIN; input.remaining > 0; jobs.push(job)) {
    job = {
      offset: job.offset + input.varint(),
      timeMs: job.timeMs + input.zigzag(),
      index: job.index + input.zigzag(),
    };
  }
  return jobs;
}
