import { ByteReader, type ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";

const MAX_NAME_LENGTH = 249;
export const MAX_NAME_BYTES: number = 3 * MAX_NAME_LENGTH;
export const MAX_TAGS = 20;
/** Maximum number of jobs in one response. */
export const MAX_TAKE = 1000;
/** Maximum number of jobs in one `settle` request. */
export const MAX_SETTLE = 10_000;
/** Also the maximum lease. */
export const MAX_PAUSE_MS = 366 * 24 * 3_600_000;

/** A worker's request for jobs. */
export interface TakeRequest {
  readonly queue: string;
  /** The maximum number of jobs. */
  readonly count: number;
  /** The jobs are redelivered unless they are settled or renewed within this time. */
  readonly leaseMs: number;
  /** The queue's tag filter. An empty list matches all messages. The first worker sets it. */
  readonly tags: readonly string[];
}

/** A job that was delivered to a worker. */
export interface GivenJob {
  readonly offset: number;
  /** The number of delivery attempts. */
  readonly tries: number;
}

/** The outcome of a job: `pauseMs` until it can be redelivered, or null if it is complete. */
export interface SettledJob extends GivenJob {
  readonly pauseMs: number | null;
}

export interface SettleRequest {
  readonly queue: string;
  readonly jobs: readonly SettledJob[];
}

export interface AwaitRequest {
  readonly queue: string;
  readonly waitMs: number;
}

/** The job counts of a work queue. */
export interface QueueSummary {
  readonly queue: string;
  /** Messages that have never been delivered. */
  readonly left: number;
  /** Jobs that are leased to a worker or waiting for their due time. */
  readonly open: number;
}

/** `queue · count · lease · tags`. All integers in this file are varints. */
export function encodeTake(writer: ByteWriter, { queue, count, leaseMs, tags }: TakeRequest): void {
  writer.lenUtf8(queue);
  writer.varint(count);
  writer.varint(leaseMs);
  writer.varint(tags.length);
  tags.forEach((tag) => writer.lenUtf8(tag));
}

/** Returns null for a malformed request, like all `read...` functions in this file. */
export function readTake(body: Buffer, start: number, end: number): TakeRequest | null {
  return readWhole(body, start, end, (input) => {
    const queue = readName(input);
    const count = atMost(input.varint(), MAX_TAKE);
    const leaseMs = atLeast(atMost(input.varint(), MAX_PAUSE_MS), 1);
    const tags = readList(input, () => readName(input), MAX_TAGS);
    return { queue, count, leaseMs, tags };
  });
}

/** Delivered jobs and the batches that contain them, in the form that `MessageReader` accepts. */
export interface Given {
  readonly jobs: readonly GivenJob[];
  readonly batches: readonly Buffer[];
}

/** `count`, for each job `offset · tries`, then the batches */
export function encodeGiven(writer: ByteWriter, { jobs, batches }: Given): void {
  writer.varint(jobs.length);
  for (const { offset, tries } of jobs) {
    writer.varint(offset);
    writer.varint(tries);
  }
  batches.forEach((batch) => writer.bytes(batch));
}

/** The decoded form of `Given`, with the batches back to back. */
export interface GivenBytes {
  readonly jobs: readonly GivenJob[];
  readonly bytes: Buffer;
}

/** Copies all batches in a single allocation. */
export function decodeGiven(body: Buffer, start: number, end: number): GivenBytes {
  return decodeWhole(body, start, end, (input) => {
    const jobs = readList(input, () => ({ offset: input.varint(), tries: input.varint() }));
    return { jobs, bytes: Buffer.from(input.view(input.remaining)) };
  });
}

/** `queue · count`, then for each job `offset · tries · pause + 1`. The last field is 0 for a completed job. */
export function encodeSettle(writer: ByteWriter, { queue, jobs }: SettleRequest): void {
  writer.lenUtf8(queue);
  writer.varint(jobs.length);
  for (const { offset, tries, pauseMs } of jobs) {
    writer.varint(offset);
    writer.varint(tries);
    writer.varint(pauseMs === null ? 0 : pauseMs + 1);
  }
}

export function readSettle(body: Buffer, start: number, end: number): SettleRequest | null {
  return readWhole(body, start, end, (input) => {
    const queue = readName(input);
    const jobs = readList(
      input,
      () => {
        const offset = input.varint();
        // A delayed job has 0 tries and was never delivered, so it cannot be settled.
        const tries = atLeast(input.varint(), 1);
        const pause = atMost(input.varint(), MAX_PAUSE_MS + 1);
        return { offset, tries, pauseMs: pause === 0 ? null : pause - 1 };
      },
      MAX_SETTLE,
    );
    return { queue, jobs };
  });
}

/** The jobs whose lease the worker has lost: `count`, then each `offset` */
export function encodeLost(writer: ByteWriter, offsets: readonly number[]): void {
  writer.varint(offsets.length);
  offsets.forEach((offset) => writer.varint(offset));
}

export function decodeLost(body: Buffer, start: number, end: number): readonly number[] {
  return decodeWhole(body, start, end, (input) => readList(input, () => input.varint()));
}

/** `queue · milliseconds` */
export function encodeAwait(writer: ByteWriter, { queue, waitMs }: AwaitRequest): void {
  writer.lenUtf8(queue);
  writer.varint(waitMs);
}

export function readAwait(body: Buffer, start: number, end: number): AwaitRequest | null {
  return readWhole(body, start, end, (input) => {
    const queue = readName(input);
    return { queue, waitMs: atMost(input.varint(), 60_000) };
  });
}

function readName(input: ByteReader): string {
  const name = input.utf8(atMost(input.varint(), MAX_NAME_BYTES));
  atMost(name.length, MAX_NAME_LENGTH);
  return name;
}

function atMost(value: number, max: number): number {
  if (value > max) {
    throw new RangeError(`${value} is above ${max}`);
  }
  return value;
}

function atLeast(value: number, min: number): number {
  if (value < min) {
    throw new RangeError(`${value} is below ${min}`);
  }
  return value;
}

function readList<T>(input: ByteReader, read: () => T, maxCount: number = Infinity): T[] {
  const list: T[] = [];
  for (let left = atMost(input.varint(), maxCount); left > 0; left--) {
    list.push(read());
  }
  return list;
}

function readWhole<T>(
  body: Buffer,
  start: number,
  end: number,
  read: (input: ByteReader) => T,
): T | null {
  try {
    const input = new ByteReader().attach(body, start, end);
    const value = read(input);
    input.expectEnd();
    return value;
  } catch {
    // The caller reports every decoding failure with the same code.
    return null;
  }
}

function decodeWhole<T>(
  body: Buffer,
  start: number,
  end: number,
  read: (input: ByteReader) => T,
): T {
  const value = readWhole(body, start, end, read);
  if (value === null) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  return value;
}
