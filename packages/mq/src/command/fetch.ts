// Hot path: per fetched batch. Bench: apps/bench mq. No closures, no promises.
import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import { BatchField, BROKER_FIELDS_BYTES } from "../batch/layout.ts";
import { MqError } from "../errors.ts";

/** One partition of a fetch request. */
export interface WantedPart {
  readonly groupId: number;
  /** The offset of the first message to return. */
  readonly offset: number;
}

export interface FetchRequest {
  /** The size limit across all partitions. At least one batch is returned, even if it is larger. */
  readonly maxBytes: number;
  /** How long to wait if no message is available. */
  readonly waitMs: number;
  /** The first part belongs to the raft group that receives the request. */
  readonly parts: readonly WantedPart[];
  /** Lets a follower respond with the messages that it has applied. */
  readonly replica?: boolean;
}

/** The result of a fetch for one partition. The values are part of the wire format. */
export const PartOutcome = {
  /** Success, possibly without new batches. */
  ok: 0,
  /** The node is not the partition's leader. Fetch the partition separately. */
  elsewhere: 1,
  /** The offset is before the start of the partition. */
  trimmed: 2,
  /** The offset is past the end of the partition. */
  ahead: 3,
} as const;
export type PartOutcome = (typeof PartOutcome)[keyof typeof PartOutcome];

/** A stored batch, with its base offset and the term of its log entry. */
export interface FoundBatch {
  readonly offset: number;
  readonly term: number;
  readonly bytes: Buffer;
}

/** Batches of one partition. */
export interface FoundBatches {
  readonly batches: readonly FoundBatch[];
  /** Releases the memory of the batches for reuse. Do not call it while any batch is still referenced. */
  release(): void;
}

export interface FoundPart {
  readonly groupId: number;
  readonly outcome: PartOutcome;
  readonly startOffset: number;
  readonly nextOffset: number;
  /** Identifies the partition's history. Absent or 0 unless the partition was restored or recovered. */
  readonly historyTerm?: number;
  readonly batches: readonly FoundBatch[];
}

export interface FetchReply {
  /** The responding node. Partitions with the same leader can be fetched together. */
  readonly nodeId: number;
  readonly parts: readonly FoundPart[];
}

/**
 * The approximate size limit of a response, far below the RPC message limit. A consumer that wants more fetches again.
 */
const MAX_RESPONSE_BYTES = 4 << 20;
const MAX_WAIT_MS = 60_000;
/** Added to the size limit for `replica`. */
const REPLICA_FLAG = 2 ** 31;
const HEAD_BYTES = 8;
const WANTED_BYTES = 12;
export const MAX_FETCH_PARTS = 4096;
/** The size of a partition's header in a response. */
const FOUND_BYTES = 25;
/** The outcome of a header that only carries a history term. */
const HISTORY_OUTCOME = 255;

/** `u32 max bytes · u32 milliseconds`, then `u32 group · u64 offset` for each partition. */
export function encodeFetch(
  writer: ByteWriter,
  { maxBytes, waitMs, parts, replica }: FetchRequest,
): void {
  writer.u32(Math.min(maxBytes, REPLICA_FLAG - 1) + (replica === true ? REPLICA_FLAG : 0));
  writer.u32(waitMs);
  for (const { groupId, offset } of parts) {
    writer.u32(groupId);
    writer.u64(offset);
  }
}

/** Returns null for a malformed request. The size and wait time are capped at the server's limits. */
export function readFetch(body: Buffer, start: number, end: number): FetchRequest | null {
  const count = (end - start - HEAD_BYTES) / WANTED_BYTES;
  if (!Number.isInteger(count) || count < 1 || count > MAX_FETCH_PARTS) {
    return null;
  }
  const parts: WantedPart[] = [];
  for (let at = start + HEAD_BYTES; at < end; at += WANTED_BYTES) {
    // Larger values are not safe integers.
    if (body.readUInt16BE(at + 4) >= 32) {
      return null;
    }
    parts.push({ groupId: body.readUInt32BE(at), offset: readUint64(body, at + 4) });
  }
  const limit = body.readUInt32BE(start);
  const maxBytes = Math.min(limit % REPLICA_FLAG, MAX_RESPONSE_BYTES);
  const waitMs = Math.min(body.readUInt32BE(start + 4), MAX_WAIT_MS);
  return limit < REPLICA_FLAG
    ? { maxBytes, waitMs, parts }
    : { maxBytes, waitMs, parts, replica: true };
}

/**
 * `u32 node`, then for each partition `u32 group · u8 outcome · u64 start offset · u64 next offset · u32 bytes`
 * and its batches. The batches are as produced, except for their base offset and leader epoch.
 *
 * Each history term above 0 follows as a further header: `u32 position of its partition · u8 255 · u64 0 · u64 term · u32 0`.
 * Earlier clients read only as many partitions as they have asked for.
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
  for (let at = 0; at < parts.length; at++) {
    const { historyTerm = 0 } = parts[at] as FoundPart;
    if (historyTerm > 0) {
      writer.u32(at);
      writer.u8(HISTORY_OUTCOME);
      writer.u64(0);
      writer.u64(historyTerm);
      writer.u32(0);
    }
  }
}

/** One partition of a decoded response. `bytes` holds its batches back to back. */
export interface FetchedPart extends Omit<FoundPart, "batches"> {
  readonly bytes: Buffer;
}

export interface Fetched {
  readonly nodeId: number;
  readonly parts: readonly FetchedPart[];
}

/** Copies all batches in a single allocation. */
export function decodeFetchReply(body: Buffer, start: number, end: number): Fetched {
  // Avoid the buffer pool: a retained message would keep unrelated data alive.
  const copy = Buffer.allocUnsafeSlow(end - start);
  body.copy(copy, 0, start, end);
  const parts: FetchedPart[] = [];
  let at = 4;
  while (at + FOUND_BYTES <= copy.length && copy[at + 4] !== HISTORY_OUTCOME) {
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
  for (; at + FOUND_BYTES <= copy.length; at += FOUND_BYTES) {
    const part: { historyTerm?: number } | undefined = parts[copy.readUInt32BE(at)];
    if (part === undefined) {
      break;
    }
    part.historyTerm = readUint64(copy, at + 13);
  }
  if (at !== copy.length) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  return { nodeId: copy.readUInt32BE(0), parts };
}
