import { promisify } from "node:util";
import * as zlib from "node:zlib";
import { ignore } from "@dt/codec/internal";
import { memoryBudget, Reservation } from "@dt/rpc/internal";
import { builtInDecompress } from "../batch/compression.ts";
import { BATCH_HEADER_BYTES, codecOf, MAX_UNPACKED_BYTES, recordCount } from "../batch/layout.ts";
import { lz4Slices } from "../batch/read-lz4.ts";
import { snappySlices } from "../batch/read-snappy.ts";
import type { RecordCursor } from "../batch/record-cursor.ts";
import type { Slices } from "../batch/slices.ts";
import { walkRecords } from "../batch/walk-records.ts";
import type { RejectionCode } from "../rejection.ts";
import { pace, runPaced } from "./resources.ts";

/** A batch within these sizes is decompressed in one step on the event loop, which is cheaper than a thread. */
const SMALL_PACKED_BYTES = 128 << 10;
const SMALL_BYTES = 1 << 20;
/** The size of the output is unknown in advance, so a larger batch is tried with each of these limits. */
const LIMITS = [8 << 20, MAX_UNPACKED_BYTES];

/** The uncompressed records of a batch. They count against the memory budget until `release` is called, once. */
export interface Unpacked {
  readonly records: Buffer;
  readonly release: () => void;
}

/** Large batches are decompressed one at a time, because the raft log needs the thread pool too. */
let lastLarge: Promise<unknown> = Promise.resolve();

/**
 * Returns the records of a batch, or the reason why they cannot be decompressed, without blocking the event loop. Waits
 * for the memory budget.
 */
export async function unpack(batch: Buffer): Promise<Unpacked | RejectionCode> {
  const codec = codecOf(batch, 0);
  const packed = batch.subarray(BATCH_HEADER_BYTES);
  if (codec === 0) {
    return { records: packed, release: () => {} };
  }
  const decompress = builtInDecompress(codec);
  if (decompress === undefined) {
    return "DT_MQ_BATCH_NOT_SUPPORTED";
  }
  if (packed.length <= SMALL_PACKED_BYTES) {
    const small = await unpackSmall(() => decompress(packed, SMALL_BYTES));
    if (small !== "DT_MQ_BATCH_TOO_LARGE") {
      return small;
    }
  }
  const large = lastLarge.then(() => unpackLarge(codec, packed));
  // The caller receives the error. The chain must not retain the records.
  lastLarge = large.then(ignore, ignore);
  return large;
}

async function unpackSmall(decompress: () => Buffer): Promise<Unpacked | RejectionCode> {
  // Pacing admits only a few batches in a turn, so the rest of the output can be counted afterwards.
  await pace(SMALL_BYTES / 4);
  using _memory = await reserve(SMALL_PACKED_BYTES);
  try {
    return hold(decompress());
  } catch (error) {
    return rejectionOf(error);
  }
}

async function unpackLarge(codec: number, packed: Buffer): Promise<Unpacked | RejectionCode> {
  for (const maxBytes of LIMITS) {
    using _memory = await reserve(maxBytes);
    try {
      return hold(await decompressLarge(codec, packed, maxBytes));
    } catch (error) {
      if (rejectionOf(error) !== "DT_MQ_BATCH_TOO_LARGE") {
        return rejectionOf(error);
      }
    }
  }
  return "DT_MQ_BATCH_TOO_LARGE";
}

async function decompressLarge(codec: number, packed: Buffer, maxBytes: number): Promise<Buffer> {
  if (codec === 2 || codec === 3) {
    return runPaced((codec === 2 ? snappySlices : lz4Slices)(packed, maxBytes), maxBytes);
  }
  // With one chunk, the thread writes the result and nothing is copied. Pages that are never written take no memory.
  const options = { chunkSize: maxBytes + 1, maxOutputLength: maxBytes };
  return codec === 1
    ? promisify(zlib.gunzip)(packed, options)
    : promisify<Buffer, zlib.ZstdOptions, Buffer>(zlib.zstdDecompress)(packed, options);
}

/**
 * The wait has no timeout, because the retry of a produced batch would be stored after later ones. It ends because
 * decompression has a guaranteed share of the budget, and its users release that share without a client's help.
 */
async function reserve(bytes: number): Promise<Reservation> {
  const memory = new Reservation("decompression", Infinity);
  await memory.grow(bytes);
  return memory;
}

function hold(records: Buffer): Unpacked {
  memoryBudget.charge("decompression", records.length);
  return { records, release: () => memoryBudget.release("decompression", records.length) };
}

function rejectionOf(error: unknown): RejectionCode {
  return (error as { code?: unknown }).code === "ERR_BUFFER_TOO_LARGE"
    ? "DT_MQ_BATCH_TOO_LARGE"
    : "DT_MQ_BATCH_MALFORMED";
}

/**
 * Runs `scan` on the records of a batch, and frees them. `scan` must keep no view of them. Resolves with a rejection code if the
 * batch is invalid.
 */
export async function scanRecords(
  batch: Buffer,
  scan: (records: Buffer) => Slices<RejectionCode | null>,
): Promise<RejectionCode | null> {
  const unpacked = await unpack(batch);
  if (typeof unpacked === "string") {
    return unpacked;
  }
  const { records, release } = unpacked;
  try {
    return await runPaced(scan(records), records.length);
  } finally {
    release();
    if (records.length > SMALL_BYTES && codecOf(batch, 0) !== 0) {
      // The budget does not count garbage, and the next batch would be decompressed before the next collection.
      (records.buffer as ArrayBuffer).transfer(0);
    }
  }
}

/** Calls `visit` for the records of a batch, like `walkRecords`. */
export function visitRecords(
  batch: Buffer,
  visit: (cursor: RecordCursor, at: number) => boolean | void,
): Promise<RejectionCode | null> {
  return scanRecords(batch, (records) => walkRecords(records, recordCount(batch, 0), visit));
}
