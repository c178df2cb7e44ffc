// Hot path: per fetched batch. Bench: apps/bench mq. No closures, no promises.
import { readUint64, type ByteWriter } from "@dt/codec";
import { BatchField, BROKER_FIELDS_BYTES } from "../batch/layout.ts";
import { MqError } from "../errors.ts";

/** What a reader wants of one partition. */
export interface WantedPart {
  readonly groupId: number;
  /** Of the next message. */
  readonly offset: number;
}

export interface FetchRequest {
  /** Of batches, over all partitions; one batch comes also when it is larger. */
  readonly maxBytes: number;
  /** Time to wait for a message when there is none. */
  readonly waitMs: number;
  /** The first is of the group that is asked. */
  readonly parts: readonly WantedPart[];
}

/** What became of one partition of a fetch. The numbers are on the wire. */
export const PartOutcome = {
  /** With batches, or none that are new. */
  ok: 0,
  /** The node does not lead it: ask for it by itself. */
  elsewhere: 1,
  /** The messages at the offset are gone: the partition begins later. */
  trimmed: 2,
  /** There is no such offset yet. */
  ahead: 3,
} as const;
export type PartOutcome = (typeof PartOutcome)[keyof typeof PartOutcome];

/** A batch as it is stored, and what the log says of it. */
export interface FoundBatch {
  readonly offset: number;
  readonly term: number;
  readonly bytes: Buffer;
}

/** Batches of one partition. */
export interface FoundBatches {
  readonly batches: readonly FoundBatch[];
  /** Says that nobody looks at them any more: their memory is used again. Who keeps any of them does not say it. */
  release(): void;
}

export interface FoundPart {
  readonly groupId: number;
  readonly outcome: PartOutcome;
  readonly startOffset: number;
  readonly nextOffset: number;
  readonly batches: readonly FoundBatch[];
}

export interface FetchReply {
  /** Who has answered: partitions that one node leads can be fetched together. */
  readonly nodeId: number;
  readonly parts: readonly FoundPart[];
}

/** What one answer brings, about: far below what a message between nodes may have. A reader that asks for more asks again. */
const MAX_RESPONSE_BYTES = 4 << 20;
const MAX_WAIT_MS = 60_000;
const HEAD_BYTES = 8;
const WANTED_BYTES = 12;
export const MAX_FETCH_PARTS = 4096;
/** Of a part of a reply, before its batches. */
const FOUND_BYTES = 25;

/** `u32 max bytes · u32 milliseconds`, then of each partition `u32 group · u64 offset` */
export function encodeFetch(writer: ByteWriter, { maxBytes, waitMs, parts }: FetchRequest): void {
  writer.u32(maxBytes);
  writer.u32(waitMs);
  for (const { groupId, offset } of parts) {
    writer.u32(groupId);
    writer.u64(offset);
  }
}

/** Null for what is no such request. Of bytes and time it gives no more than a node spends on one. */
export function readFetch(body: Buffer, start: number, end: number): FetchRequest | null {
  const count = (end - start - HEAD_BYTES) / WANTED_BYTES;
  if (!Number.isInteger(count) || count < 1 || count > MAX_FETCH_PARTS) {
    return null;
  }
  const parts: WantedPart[] = [];
  for (let at = start + HEAD_BYTES; at < end; at += WANTED_BYTES) {
    // Above is no number that is exact.
    if (body.readUInt16BE(at + 4) >= 32) {
      return null;
    }
    parts.push({ groupId: body.readUInt32BE(at), offset: readUint64(body, at + 4) });
  }
  const maxBytes = Math.min(body.readUInt32BE(start), MAX_RESPONSE_BYTES);
  const waitMs = Math.min(body.readUInt32BE(start + 4), MAX_WAIT_MS);
  return { maxBytes, waitMs, parts };
}

/**
 * `u32 node`, then of each partition `u32 group · u8 outcome · u64 start offset · u64 next offset · u32 bytes` and its
 * batches: each with its place in the log, and else as it was produced.
 */
export function encodeFetchReply(writer: ByteWriter, { nodeId, parts }: FetchReply): void {
  writer.u32(nodeId);
  for (const { groupId, outcome, startOffset, nextOffset, batches } of parts) {
    writer.u32(groupId);
    writer.u8(outcome);
    writer.u64(startOffset);
    writer.u64(nextOffset);
    const lengthAt = writer.pos;
    writer.u32(0);
    for (const { offset, term, bytes } of batches) {
      writer.u64(offset);
      writer.u32(bytes.length - BatchField.leaderEpoch);
      writer.u32(term);
      writer.range(bytes, BROKER_FIELDS_BYTES, bytes.length);
    }
    writer.buf.writeUInt32BE(writer.pos - lengthAt - 4, lengthAt);
  }
}

/** A part of a reply as a reader gets it: its batches are `bytes`, back to back. */
export interface FetchedPart extends Omit<FoundPart, "batches"> {
  readonly bytes: Buffer;
}

export interface Fetched {
  readonly nodeId: number;
  readonly parts: readonly FetchedPart[];
}

/** Copies the batches once, all together. */
export function decodeFetchReply(body: Buffer, start: number, end: number): Fetched {
  // Of the pool of small buffers a reader that keeps a message would keep others, too.
  const copy = Buffer.allocUnsafeSlow(end - start);
  body.copy(copy, 0, start, end);
  const parts: FetchedPart[] = [];
  let at = 4;
  while (at + FOUND_BYTES <= copy.length) {
    const batchesAt = at + FOUND_BYTES;
    const next = batchesAt + copy.readUInt32BE(at + 21);
    parts.push({
      groupId: copy.readUInt32BE(at),
      outcome: copy[at + 4] as PartOutcome,
      startOffset: readUint64(copy, at + 5),
      nextOffset: readUint64(copy, at + 13),
      bytes: copy.subarray(batchesAt, next),
    });
    at = next;
  }
  if (at !== copy.length) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  return { nodeId: copy.readUInt32BE(0), parts };
}
