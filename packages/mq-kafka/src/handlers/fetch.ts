// Hot path: per fetch. Bench: apps/bench mq.
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { readUint64 } from "@dt/codec";
import {
  decodeFetchReply,
  encodeFetch,
  MAX_FETCH_PARTS,
  MqCommand,
  PartOutcome,
  recordCount,
  type Fetched,
} from "@dt/mq";
import { pace, type Reservation } from "@dt/rpc/internal";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { eachPartition, forEachPaced, groupOf, type Caller, type TopicPart } from "./handler.ts";
import { batchesOf } from "./produce.ts";

interface WantedPartition {
  readonly index: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
}

interface FetchRequest {
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly topics: readonly TopicPart<WantedPartition>[];
}

interface Part {
  readonly index: number;
  readonly groupId: number;
  /** The offset of the next message to fetch. */
  offset: number;
  errorCode: ErrorCode;
  startOffset: number;
  nextOffset: number;
  /** The records from each poll. */
  readonly records: Buffer[];
}

/** One fetch in progress. */
interface Fetching {
  readonly host: KafkaHost;
  readonly memory: Reservation;
  /** The size of the records so far. */
  bytes: number;
  /** The size of the last poll result that did not fit in the memory budget, or 0. */
  droppedBytes: number;
}

/** Once a response has this many bytes, the results of further polls are left for the next fetch. */
const MAX_RESPONSE_BYTES = 32 << 20;
/** The most partitions of one poll that are requested individually. */
const MAX_SINGLE_POLLS = 128;
/** The estimated time to poll one partition, in microseconds. */
const PART_COST = 2;
const MAX_WAIT_MS = 60_000;
/** After the first leader responds, the others have this long to respond. */
const LATE_MS = 500;
/** Maximum bytes to buffer while waiting for the client's `minBytes`. */
const MAX_WAITING_BYTES = 4 << 20;
/** The pause between polls, so that small batches are not fetched one by one. */
const PAUSE_MS = 10;
const NO_RECORDS = Buffer.alloc(0);

/**
 * Polls immediately, then waits until `minBytes` are available or the time is up. The wait starts only after the
 * earlier requests on the connection have completed, so each client has at most one waiting fetch.
 */
export async function fetch(
  host: KafkaHost,
  request: FetchRequest,
  { peer, turn, closed, memory }: Caller,
): Promise<object> {
  const topics = await toParts(host, peer, request.topics);
  const parts: Part[] = [];
  topics.forEach(({ partitions }) => partitions.forEach((part) => parts.push(part)));
  const known = parts.filter(({ errorCode }) => errorCode === ErrorCode.none);
  const fetching: Fetching = { host, memory, bytes: 0, droppedBytes: 0 };
  const limit = Math.max(1, request.maxBytes);
  await pollNow(fetching, known, limit);
  const waitMs = Math.min(request.maxWaitMs, MAX_WAIT_MS);
  const minBytes = Math.min(request.minBytes, limit, MAX_WAITING_BYTES);
  const hasEnough = (): boolean =>
    fetching.bytes >= minBytes ||
    fetching.droppedBytes > 0 ||
    parts.some(({ errorCode }) => errorCode !== ErrorCode.none);
  if (waitMs > 0 && known.length > 0 && !hasEnough()) {
    await turn;
    const endMs = performance.now() + waitMs;
    let leftMs = waitMs;
    while (leftMs > 0 && !closed.aborted && !hasEnough()) {
      await pace(PART_COST * known.length);
      await pollUntil(fetching, known, limit - fetching.bytes, leftMs, closed);
      leftMs = Math.floor(endMs - performance.now());
      if (leftMs > 0 && !hasEnough()) {
        await sleep(Math.min(leftMs, PAUSE_MS));
      }
    }
  }
  if (fetching.bytes === 0 && fetching.droppedBytes > 0) {
    // An immediate empty response would make the client poll in a tight loop.
    await turn;
    if (await memory.grow(fetching.droppedBytes)) {
      await pollNow(fetching, known, limit);
    }
  }
  return { sessionId: 0, responses: await eachPartition(topics, (_, part) => toResponse(part)) };
}

/** Returns the partitions by topic. A repeated partition is fetched and reported once. */
async function toParts(
  host: KafkaHost,
  peer: KafkaPeer,
  wanted: FetchRequest["topics"],
): Promise<readonly TopicPart<Part>[]> {
  const seen = new Set<number>();
  const topics = await eachPartition(
    wanted,
    (name, { index, fetchOffset: offset }): Part | null => {
      const groupId = groupOf(host, name, index);
      if (groupId !== null && seen.has(groupId)) {
        return null;
      }
      seen.add(groupId ?? -1);
      const isInRange = offset >= 0 && offset <= Number.MAX_SAFE_INTEGER;
      const found = isInRange ? ErrorCode.none : ErrorCode.offsetOutOfRange;
      const known = groupId === null ? ErrorCode.unknownTopicOrPartition : found;
      const errorCode = host.access.allows(peer, "read", name) ? known : ErrorCode.topicDenied;
      return {
        index,
        groupId: groupId ?? 0,
        offset,
        errorCode,
        startOffset: -1,
        nextOffset: -1,
        records: [],
      };
    },
  );
  const distinct: TopicPart<Part>[] = [];
  await forEachPaced(topics, ({ name, partitions }) => {
    if (partitions.length > 0) {
      distinct.push({ name, partitions: partitions.filter((part) => part !== null) });
    }
  });
  return distinct;
}

/**
 * Polls all leaders without waiting for data. A slow leader does not delay the others for long; its
 * partitions are returned empty.
 */
async function pollNow(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
): Promise<void> {
  const late = new AbortController();
  const polls = pollLeaders(fetching, parts, maxBytes, 0, late.signal);
  if (polls.length > 0) {
    await Promise.race(polls);
  }
  const timer = setTimeout(() => late.abort(), LATE_MS);
  await Promise.all(polls);
  clearTimeout(timer);
}

/**
 * Polls for records after the last poll. Resolves when one leader responds, the time is up or the client disconnects.
 */
async function pollUntil(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
  waitMs: number,
  closed: AbortSignal,
): Promise<void> {
  const ended = new AbortController();
  const { signal } = ended;
  const end = (): void => ended.abort();
  closed.addEventListener("abort", end, { signal });
  const timer = setTimeout(end, waitMs);
  parts.forEach(advanceOffset);
  const polls = pollLeaders(fetching, parts, maxBytes, waitMs, signal);
  await Promise.race(polls);
  clearTimeout(timer);
  end();
  await Promise.all(polls);
}

function advanceOffset(part: Part): void {
  const last = batchesOf(part.records.at(-1) ?? null).at(-1);
  if (last !== undefined) {
    part.offset = readUint64(last, 0) + recordCount(last, 0);
  }
}

/** Starts one poll for each leader. Partitions with an unknown leader are requested individually. */
function pollLeaders(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
  waitMs: number,
  signal: AbortSignal,
): Promise<void>[] {
  const groups = Map.groupBy(parts, ({ groupId }) => fetching.host.leaderOf(groupId));
  return [...groups].flatMap(([leader, some]) =>
    leader === 0
      ? pollEach(fetching, some, maxBytes, waitMs, signal)
      : Array.from({ length: Math.ceil(some.length / MAX_FETCH_PARTS) }, (_, at) => {
          const slice = some.slice(at * MAX_FETCH_PARTS, (at + 1) * MAX_FETCH_PARTS);
          return poll(fetching, slice, maxBytes, waitMs, signal);
        }),
  );
}

/** Polls partitions individually. If there are too many, a random start gives each of them a chance. */
function pollEach(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
  waitMs: number,
  signal: AbortSignal,
): Promise<void>[] {
  const length = Math.min(parts.length, MAX_SINGLE_POLLS);
  const start = length < parts.length ? randomInt(parts.length) : 0;
  const share = Math.ceil(Math.min(maxBytes, MAX_RESPONSE_BYTES) / length);
  return Array.from({ length }, (_, at) =>
    poll(fetching, [parts[(start + at) % parts.length] as Part], share, waitMs, signal),
  );
}

async function poll(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const groupId = parts[0]?.groupId ?? 0;
  try {
    const fetched = await fetching.host.channel.call(
      MqCommand.fetch,
      groupId,
      encodeFetch,
      { maxBytes, waitMs, parts },
      decodeFetchReply,
      {
        idempotent: true,
        timeoutMs: waitMs + 10_000,
        signal,
      },
    );
    take(fetching, parts, fetched);
    const elsewhere = parts.filter((_, at) => fetched.parts[at]?.outcome === PartOutcome.elsewhere);
    if (parts.length > 1 && elsewhere.length > 0) {
      await Promise.all(pollEach(fetching, elsewhere, maxBytes, waitMs, signal));
    }
  } catch (error) {
    if (!signal.aborted) {
      parts.forEach((part) => (part.errorCode = codeOf(error)));
    }
  }
}

function take(fetching: Fetching, parts: readonly Part[], fetched: Fetched): void {
  const isKept = keep(
    fetching,
    fetched.parts.reduce((sum, { bytes }) => sum + bytes.length, 0),
  );
  for (const [at, part] of parts.entries()) {
    const found = fetched.parts[at];
    if (found === undefined || found.outcome === PartOutcome.elsewhere) {
      continue;
    }
    part.errorCode = found.outcome === PartOutcome.ok ? ErrorCode.none : ErrorCode.offsetOutOfRange;
    part.startOffset = found.startOffset;
    part.nextOffset = found.nextOffset;
    if (isKept && found.bytes.length > 0) {
      part.records.push(found.bytes);
    }
  }
}

/** Reserves memory for the records of a poll. Records that do not fit are dropped and fetched again later. */
function keep(fetching: Fetching, bytes: number): boolean {
  if (fetching.bytes >= MAX_RESPONSE_BYTES) {
    return false;
  }
  const missing = fetching.bytes + bytes - fetching.memory.bytes;
  if (missing > 0 && !fetching.memory.tryKeep(missing)) {
    fetching.droppedBytes = bytes;
    return false;
  }
  fetching.bytes += bytes;
  return true;
}

function toResponse({ index, errorCode, startOffset, nextOffset, records }: Part): object {
  return {
    index,
    errorCode,
    highWatermark: nextOffset,
    lastStableOffset: nextOffset,
    logStartOffset: startOffset,
    abortedTransactions: null,
    preferredReadReplica: -1,
    records: records.length <= 1 ? (records[0] ?? NO_RECORDS) : Buffer.concat(records),
  };
}
