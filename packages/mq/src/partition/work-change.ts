import { ByteReader, ByteWriter } from "@dt/codec";
import { readRanges, writeRanges, type DelayedRange } from "./delayed-range.ts";
import { readControl, writeControl, type ControlChange } from "./queue-control.ts";

/** A job that is leased to a worker or waiting for its due time. */
export interface OpenJob {
  /** The number of delivery attempts. It also identifies the current lease. */
  readonly tries: number;
  /** The job is not delivered before this time. */
  readonly dueMs: number;
  /** Whether `dueMs` is the end of a lease. Stored in the extension. */
  readonly isLeased?: boolean;
  /** The number of attempts that ended with an expired lease. Stored in the extension. */
  readonly expiries?: number;
  /** The number of deliveries that use no attempt, such as postponed ones. Stored with the control. */
  readonly postponed?: number;
  /** Whether the last delivery was postponed. Stored with the control. */
  readonly isPostponed?: boolean;
}

/** The part of a change that requires feature level 2. */
interface WorkExtension {
  /** False until the first take, which sets the tags. */
  readonly hasWorker: boolean;
  /** The totals of the queue. */
  readonly retries: number;
  readonly deadLetters: number;
  /** The changed ranges by id. Null marks an empty range. */
  readonly ranges: ReadonlyMap<number, DelayedRange | null>;
  /** Newly canceled messages that the queue has not examined yet. */
  readonly canceled: ReadonlySet<number>;
  /** The message ids of canceled jobs, which may be used again. They are removed before `ids` are added. */
  readonly freedIds: readonly string[];
  readonly control?: ControlChange | undefined;
}

/** A change to a work queue, stored as the payload of one log entry. */
export interface WorkChange {
  readonly queue: string;
  /** Used only until the queue has had a worker. */
  readonly tags: readonly string[];
  /** The queue version that the change is based on, or 0 for a new queue. */
  readonly version: number;
  readonly nextOffset: number;
  /** The changed jobs by offset. Null marks a completed job. */
  readonly jobs: ReadonlyMap<number, OpenJob | null>;
  /** Newly seen message ids, with their timestamps. */
  readonly ids: ReadonlyMap<string, number>;
  readonly extension?: WorkExtension | undefined;
}

/**
 * `queue · tags · version · next offset`, then `offset · tries · due` for each job, then `id · time` for each id. A
 * completed job has a due time of 0. Integers are varints, and each list is prefixed with its length. An extension follows
 * at the end.
 */
export function encodeWorkChange(change: WorkChange): Buffer {
  const out = new ByteWriter(64 + 16 * change.jobs.size);
  writeChange(out, change);
  writeExtension(out, change);
  return out.buf.subarray(0, out.pos);
}

export function decodeWorkChange(buf: Buffer, start: number, end: number): WorkChange {
  const input = new ByteReader().attach(buf, start, end);
  const change = readChange(input);
  return input.remaining > 0 ? readExtension(input, change) : change;
}

/** Writes a change without its extension. */
export function writeChange(out: ByteWriter, change: WorkChange): void {
  out.lenUtf8(change.queue);
  writeTexts(out, change.tags);
  out.varint(change.version);
  out.varint(change.nextOffset);
  writeJobs(out, change.jobs);
  writeIds(out, change.ids);
}

export function readChange(input: ByteReader): WorkChange {
  const queue = input.utf8(input.varint());
  const tags = readTexts(input);
  const version = input.varint();
  const nextOffset = input.varint();
  const jobs = readJobs(input);
  return { queue, tags, version, nextOffset, jobs, ids: readIds(input) };
}

/**
 * `2 × has control + has worker · retries · dead letters`, then `2 × expiries + is leased` for each incomplete job, then the
 * ranges, the canceled offsets and the freed ids. A control follows, and `2 × postponed + is postponed` for each incomplete
 * job. Writes nothing for a change without an extension.
 */
export function writeExtension(out: ByteWriter, { jobs, extension }: WorkChange): void {
  if (extension === undefined) {
    return;
  }
  const { control } = extension;
  out.varint(2 * Number(control !== undefined) + Number(extension.hasWorker));
  out.varint(extension.retries);
  out.varint(extension.deadLetters);
  for (const job of jobs.values()) {
    if (job !== null) {
      out.varint(2 * (job.expiries ?? 0) + Number(job.isLeased === true));
    }
  }
  writeRanges(out, extension.ranges);
  out.varint(extension.canceled.size);
  extension.canceled.forEach((offset) => out.varint(offset));
  writeTexts(out, extension.freedIds);
  if (control !== undefined) {
    writeControl(out, control);
    for (const job of jobs.values()) {
      if (job !== null) {
        out.varint(2 * (job.postponed ?? 0) + Number(job.isPostponed === true));
      }
    }
  }
}

/** Completes a change that `readChange` has returned. */
export function readExtension(input: ByteReader, change: WorkChange): WorkChange {
  const flags = input.varint();
  const hasWorker = flags % 2 === 1;
  const retries = input.varint();
  const deadLetters = input.varint();
  for (const job of change.jobs.values() as Iterable<ReadJob | null>) {
    if (job !== null) {
      const state = input.varint();
      job.isLeased = state % 2 === 1;
      job.expiries = Math.floor(state / 2);
    }
  }
  const ranges = readRanges(input);
  const canceled = new Set<number>();
  for (let left = input.varint(); left > 0; left--) {
    canceled.add(input.varint());
  }
  const freedIds = readTexts(input);
  const extension = { hasWorker, retries, deadLetters, ranges, canceled, freedIds };
  if (flags < 2) {
    return { ...change, extension };
  }
  const control = readControl(input);
  for (const job of change.jobs.values() as Iterable<ReadJob | null>) {
    const state = job === null ? 0 : input.varint();
    if (job !== null && state > 0) {
      job.isPostponed = state % 2 === 1;
      job.postponed = Math.floor(state / 2);
    }
  }
  return { ...change, extension: { ...extension, control } };
}

type ReadJob = { -readonly [K in keyof OpenJob]: OpenJob[K] };

function writeTexts(out: ByteWriter, texts: readonly string[]): void {
  out.varint(texts.length);
  texts.forEach((text) => out.lenUtf8(text));
}

function readTexts(input: ByteReader): string[] {
  const texts: string[] = [];
  for (let left = input.varint(); left > 0; left--) {
    texts.push(input.utf8(input.varint()));
  }
  return texts;
}

function writeJobs(out: ByteWriter, jobs: WorkChange["jobs"]): void {
  out.varint(jobs.size);
  for (const [offset, job] of jobs) {
    out.varint(offset);
    out.varint(job?.tries ?? 0);
    out.varint(job?.dueMs ?? 0);
  }
}

function readJobs(input: ByteReader): Map<number, OpenJob | null> {
  const jobs = new Map<number, OpenJob | null>();
  for (let left = input.varint(); left > 0; left--) {
    const offset = input.varint();
    const tries = input.varint();
    const dueMs = input.varint();
    jobs.set(offset, dueMs === 0 ? null : { tries, dueMs, isLeased: false, expiries: 0 });
  }
  return jobs;
}

function writeIds(out: ByteWriter, ids: WorkChange["ids"]): void {
  out.varint(ids.size);
  for (const [id, timestampMs] of ids) {
    out.lenUtf8(id);
    out.varint(timestampMs);
  }
}

function readIds(input: ByteReader): Map<string, number> {
  const ids = new Map<string, number>();
  for (let left = input.varint(); left > 0; left--) {
    const id = input.utf8(input.varint());
    ids.set(id, input.varint());
  }
  return ids;
}
