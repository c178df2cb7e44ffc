import { ByteReader, ByteWriter } from "@dt/codec";

/** A job that is leased to a worker or waiting for its due time. */
export interface OpenJob {
  /** The number of delivery attempts. It also identifies the current lease. */
  readonly tries: number;
  /** The job is not delivered before this time. */
  readonly dueMs: number;
}

/** A change to a work queue, stored as the payload of one log entry. */
export interface WorkChange {
  readonly queue: string;
  /** Used only when the queue is created. */
  readonly tags: readonly string[];
  /** The queue version that the change is based on, or 0 for a new queue. */
  readonly version: number;
  readonly nextOffset: number;
  /** The changed jobs by offset. Null marks a completed job. */
  readonly jobs: ReadonlyMap<number, OpenJob | null>;
  /** Newly seen message ids, with their timestamps. */
  readonly ids: ReadonlyMap<string, number>;
}

/**
 * `queue · tags · version · next offset`, then `offset · tries · due` for each job, then `id · time` for each id. A
 * completed job has a due time of 0. Integers are varints, and each list is prefixed with its length.
 */
export function encodeWorkChange(change: WorkChange): Buffer {
  const { queue, tags, version, nextOffset, jobs, ids } = change;
  const out = new ByteWriter(64 + 16 * jobs.size);
  out.lenUtf8(queue);
  writeTexts(out, tags);
  out.varint(version);
  out.varint(nextOffset);
  writeJobs(out, jobs);
  writeIds(out, ids);
  return out.buf.subarray(0, out.pos);
}

export function decodeWorkChange(buf: Buffer, start: number, end: number): WorkChange {
  const input = new ByteReader().attach(buf, start, end);
  const queue = input.utf8(input.varint());
  const tags = readTexts(input);
  const version = input.varint();
  const nextOffset = input.varint();
  const jobs = readJobs(input);
  return { queue, tags, version, nextOffset, jobs, ids: readIds(input) };
}

export function writeTexts(out: ByteWriter, texts: readonly string[]): void {
  out.varint(texts.length);
  texts.forEach((text) => out.lenUtf8(text));
}

export function readTexts(input: ByteReader): string[] {
  const texts: string[] = [];
  for (let left = input.varint(); left > 0; left--) {
    texts.push(input.utf8(input.varint()));
  }
  return texts;
}

export function writeJobs(out: ByteWriter, jobs: WorkChange["jobs"]): void {
  out.varint(jobs.size);
  for (const [offset, job] of jobs) {
    out.varint(offset);
    out.varint(job?.tries ?? 0);
    out.varint(job?.dueMs ?? 0);
  }
}

export function readJobs(input: ByteReader): Map<number, OpenJob | null> {
  const jobs = new Map<number, OpenJob | null>();
  for (let left = input.varint(); left > 0; left--) {
    const offset = input.varint();
    const tries = input.varint();
    const dueMs = input.varint();
    jobs.set(offset, dueMs === 0 ? null : { tries, dueMs });
  }
  return jobs;
}

export function writeIds(out: ByteWriter, ids: WorkChange["ids"]): void {
  out.varint(ids.size);
  for (const [id, timestampMs] of ids) {
    out.lenUtf8(id);
    out.varint(timestampMs);
  }
}

export function readIds(input: ByteReader): Map<string, number> {
  const ids = new Map<string, number>();
  for (let left = input.varint(); left > 0; left--) {
    const id = input.utf8(input.varint());
    ids.set(id, input.varint());
  }
  return ids;
}
