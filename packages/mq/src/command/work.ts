import { ByteReader, type ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";

const MAX_NAME_LENGTH = 249;
export const MAX_TAGS = 20;
/** Messages of one answer. */
export const MAX_TAKE = 1000;
/** Messages of one `settle`. */
export const MAX_SETTLE = 10_000;
/** Also of a lease. */
export const MAX_PAUSE_MS = 366 * 24 * 3_600_000;

/** What a worker asks for. */
export interface TakeRequest {
  readonly queue: string;
  /** At most so many messages. */
  readonly count: number;
  /** Others get them when nothing was heard of them for so long. */
  readonly leaseMs: number;
  /** Of the queue: it takes the messages with one of these tags; without any, all. The first worker decides. */
  readonly tags: readonly string[];
}

/** A message that a worker has, or had. */
export interface GivenJob {
  readonly offset: number;
  /** How often it was given out. */
  readonly tries: number;
}

/** What became of it: `pauseMs` until somebody may get it, or null when it is done. */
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

/** What one queue has of a partition. */
export interface QueueSummary {
  readonly queue: string;
  /** Messages that it has never given out. */
  readonly left: number;
  /** Messages that workers have, or that wait for their time. */
  readonly open: number;
}

/** `queue · count · lease · tags`, in varints as everything here */
export function encodeTake(writer: ByteWriter, { queue, count, leaseMs, tags }: TakeRequest): void {
  writer.lenUtf8(queue);
  writer.varint(count);
  writer.varint(leaseMs);
  writer.varint(tags.length);
  tags.forEach((tag) => writer.lenUtf8(tag));
}

/** As all `read...` here, null for what is no such request. */
export function readTake(body: Buffer, start: number, end: number): TakeRequest | null {
  return readWhole(body, start, end, (input) => {
    const queue = readName(input);
    const count = atMost(input.varint(), MAX_TAKE);
    const leaseMs = atLeast(atMost(input.varint(), MAX_PAUSE_MS), 1);
    const tags = readList(input, () => readName(input));
    atMost(tags.length, MAX_TAGS);
    return { queue, count, leaseMs, tags };
  });
}

/** Batches are those of the messages, as `readMessages` takes them. */
export interface Given {
  readonly jobs: readonly GivenJob[];
  readonly batches: readonly Buffer[];
}

/** `count`, of each job `offset · tries`, and the batches */
export function encodeGiven(writer: ByteWriter, { jobs, batches }: Given): void {
  writer.varint(jobs.length);
  for (const { offset, tries } of jobs) {
    writer.varint(offset);
    writer.varint(tries);
  }
  batches.forEach((batch) => writer.bytes(batch));
}

/** As a worker gets it: the batches back to back. */
export interface GivenBytes {
  readonly jobs: readonly GivenJob[];
  readonly bytes: Buffer;
}

/** Copies the batches once, all together. */
export function decodeGiven(body: Buffer, start: number, end: number): GivenBytes {
  return decodeWhole(body, start, end, (input) => {
    const jobs = readList(input, () => ({ offset: input.varint(), tries: input.varint() }));
    return { jobs, bytes: Buffer.from(input.view(input.remaining)) };
  });
}

/** `queue · count`, of each job `offset · tries · pause + 1`, or 0 for one that is done */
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
    const jobs = readList(input, () => {
      const offset = input.varint();
      // A message that waits for its time was given to nobody.
      const tries = atLeast(input.varint(), 1);
      const pause = atMost(input.varint(), MAX_PAUSE_MS + 1);
      return { offset, tries, pauseMs: pause === 0 ? null : pause - 1 };
    });
    atMost(jobs.length, MAX_SETTLE);
    return { queue, jobs };
  });
}

/** Of the jobs that were not the worker's any more: `count`, and of each `offset` */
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
  const name = input.utf8(input.varint());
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

function readList<T>(input: ByteReader, read: () => T): T[] {
  const list: T[] = [];
  for (let left = input.varint(); left > 0; left--) {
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
    // Whatever is wrong with it, the caller gets one code.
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
