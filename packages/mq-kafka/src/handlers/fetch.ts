// Hot path: per fetch. Bench: apps/bench mq.
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { readUint64 } from "@dt/codec/internal";
import { MqCommand } from "@dt/mq";
import { pace, type Reservation } from "@dt/rpc/internal";
import {
  decodeFetchReply,
  encodeFetch,
  MAX_FETCH_PARTS,
  PartOutcome,
  type Fetched,
} from "@dt/mq/internal";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import {
  eachPartition,
  forEachPaced,
  groupOf,
  isOffline,
  relayOf,
  type Caller,
  type TopicPart,
} from "./handler.ts";
import { epochOf, isFenced } from "./leader-epochs.ts";

interface WantedPartition {
  readonly index: number;
  readonly currentLeaderEpoch?: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
}

interface FetchRequest {
  readonly sessionEpoch?: number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly topics: readonly TopicPart<WantedPartition>[];
}

interface Part {
  readonly index: number;
  readonly groupId: number;
  readonly currentLeaderEpoch: number;
  /** The offset of the next message to fetch. */
  offset: number;
  /** What remains of the partition's size limit. */
  roomBytes: number;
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
  /** The size limit of the response. */
  readonly maxBytes: number;
  /** A batch was left out because of a size limit, so waiting gains nothing. */
  isFull: boolean;
  /** The size of the records so far. */
  bytes: number;
  /** The size of the last poll result that did not fit in the memory budget, or 0. */
  droppedBytes: number;
}

const MAX_RESPONSE_BYTES = 32 << 20;
/** The size of the further polls for the partitions that a leader's first response had no room for. */
const MAX_STARVED_BYTES = 4 << 20;
/** A leader exceeds the size of a poll by up to one batch. Asking for less avoids reading that batch twice. */
const POLL_SHARE = 0.75;
/** Positions in a batch. The length counts the bytes after `head`. */
const Batch = { length: 8, head: 12, leaderEpoch: 12, lastOffsetDelta: 23 } as const;
/** The most partitions of one poll that are requested individually. */
const MAX_SINGLE_POLLS = 128;
/** The estimated time to poll one partition, in microseconds. */
const PART_COST = 2;
const MAX_WAIT_MS = 60_000;
/** How often a fetch decides whether to keep waiting for slow leaders. */
const LATE_MS = 500;
/** Maximum bytes to buffer while waiting for the client's `minBytes`. */
const MAX_WAITING_BYTES = 4 << 20;
/** The pause between polls, so that small batches are not fetched one by one. */
const PAUSE_MS = 10;
const NO_RECORDS = Buffer.alloc(0);
const DENIED = { errorCode: ErrorCode.topicDenied, startOffset: -1, nextOffset: -1, records: [] };

/**
 * Polls immediately, then waits until `minBytes` are available or the time is up. The wait starts only after the
 * earlier requests on the connection have completed, so each client has at most one waiting fetch.
 */
export async function fetch(
  host: KafkaHost,
  request: FetchRequest,
  { peer, turn, closed, memory }: Caller,
): Promise<object> {
  if ((request.sessionEpoch ?? 0) > 0) {
    // The request lists only the changes to a session, and dt opens none.
    return { errorCode: ErrorCode.unknownFetchSession };
  }
  const topics = await toParts(host, peer, request.topics);
  const parts: Part[] = [];
  topics.forEach(({ partitions }) => partitions.forEach((part) => parts.push(part)));
  const known = parts.filter(({ errorCode }) => errorCode === ErrorCode.none);
  const limit = Math.min(Math.max(1, request.maxBytes), MAX_RESPONSE_BYTES);
  const fetching: Fetching = {
    host,
    memory,
    maxBytes: limit,
    isFull: false,
    bytes: 0,
    droppedBytes: 0,
  };
  await pollNow(fetching, known, limit);
  const waitMs = Math.min(request.maxWaitMs, MAX_WAIT_MS);
  const minBytes = Math.min(request.minBytes, limit, MAX_WAITING_BYTES);
  const hasEnough = (): boolean =>
    fetching.bytes >= minBytes ||
    fetching.isFull ||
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
  const responses = await eachPartition(topics, (name, part) =>
    // The permission may have been revoked during the wait.
    part.records.length === 0 || host.access.allows(peer, "read", name)
      ? toResponse(part)
      : toResponse({ ...part, ...DENIED }),
  );
  return { sessionId: 0, responses };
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
    (name, { index, currentLeaderEpoch = -1, fetchOffset: offset, maxBytes }): Part | null => {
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
        currentLeaderEpoch,
        offset,
        roomBytes: maxBytes,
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
 * partitions are returned empty, or with an error if they are offline or another broker should serve them.
 */
async function pollNow(
  fetching: Fetching,
  parts: readonly Part[],
  maxBytes: number,
): Promise<void> {
  const late = new AbortController();
  const polls = pollLeaders(fetching, parts, maxBytes, 0, late.signal);
  const { host } = fetching;
  const check = async (): Promise<void> => {
    const hasResponse = parts.some(({ nextOffset }) => nextOffset >= 0);
    const brokers = await host.brokers();
    const lost = parts.filter(
      ({ groupId, nextOffset }) =>
        nextOffset < 0 &&
        (isOffline(host, groupId) || relayOf(host, brokers, groupId) !== undefined),
    );
    lost.forEach((part) => (part.errorCode = ErrorCode.notLeader));
    if (hasResponse || lost.length > 0) {
      late.abort();
    }
  };
  const timer = setInterval(() => void check(), LATE_MS);
  await Promise.all(polls);
  clearInterval(timer);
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
  const polls = pollLeaders(fetching, parts, maxBytes, waitMs, signal);
  await Promise.race(polls);
  clearTimeout(timer);
  end();
  await Promise.all(polls);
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
  isLast: boolean = false,
): Promise<void> {
  const groupId = parts[0]?.groupId ?? 0;
  const roomBytes = parts.reduce((most, part) => Math.max(most, part.roomBytes), 1);
  const pollBytes = Math.ceil(POLL_SHARE * Math.min(maxBytes, roomBytes));
  try {
    const fetched = await fetching.host.channel.call(
      MqCommand.fetch,
      groupId,
      encodeFetch,
      { maxBytes: pollBytes, waitMs, parts },
      decodeFetchReply,
      {
        idempotent: true,
        timeoutMs: waitMs + 10_000,
        signal,
      },
    );
    take(fetching, parts, fetched);
    if (!isLast && parts.length > 1) {
      await pollStarved(fetching, parts, pollBytes, signal);
    }
    const elsewhere = parts.filter((_, at) => fetched.parts[at]?.outcome === PartOutcome.elsewhere);
    if (parts.length > 1 && elsewhere.length > 0) {
      await Promise.all(pollEach(fetching, elsewhere, maxBytes, waitMs, signal));
    }
  } catch (error) {
    const { cause } = error as { cause?: { remoteCode?: string } };
    const isGap = cause?.remoteCode === "DT_RAFT_INCOMPLETE";
    if (isGap && parts.length > 1) {
      // Only the partition with the gap fails.
      await Promise.all(pollEach(fetching, parts, maxBytes, 0, signal));
    } else if (!signal.aborted) {
      // Java's consumer throws on REQUEST_TIMED_OUT.
      const errorCode = codeOf(error, isGap ? ErrorCode.storageError : ErrorCode.notLeader);
      parts.forEach((part) => (part.errorCode = errorCode));
    }
  }
}

/** A leader has one size limit for all partitions of a poll, so a backlog in one leaves nothing for the next. */
async function pollStarved(
  fetching: Fetching,
  parts: readonly Part[],
  pollBytes: number,
  signal: AbortSignal,
): Promise<void> {
  const starved = parts.filter(
    ({ errorCode, records, offset, nextOffset }) =>
      errorCode === ErrorCode.none && records.length === 0 && offset < nextOffset,
  );
  const bytes = Math.min(fetching.maxBytes - fetching.bytes, MAX_STARVED_BYTES);
  const count = Math.min(Math.ceil(bytes / pollBytes), starved.length, MAX_SINGLE_POLLS);
  if (count > 0 && fetching.droppedBytes === 0) {
    starved.push(...starved.splice(0, randomInt(starved.length)));
    const shares = Map.groupBy(starved, (_, at) => at % count).values();
    await Promise.all(Array.from(shares, (some) => poll(fetching, some, bytes, 0, signal, true)));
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
    const { historyTerm = 0 } = found;
    if (isFenced(part.currentLeaderEpoch, historyTerm)) {
      part.errorCode = ErrorCode.fencedLeaderEpoch;
      continue;
    }
    part.errorCode = found.outcome === PartOutcome.ok ? ErrorCode.none : ErrorCode.offsetOutOfRange;
    part.startOffset = found.startOffset;
    part.nextOffset = found.nextOffset;
    if (isKept && found.bytes.length > 0) {
      append(fetching, part, found.bytes, epochOf(fetching.host, historyTerm));
    }
  }
}

/** Adds the batches that fit. A first batch may exceed the limit of its partition or response, so that consumers advance. */
function append(fetching: Fetching, part: Part, batches: Buffer, epoch: number): void {
  let end = 0;
  while (end < batches.length) {
    const size = Batch.head + batches.readInt32BE(end + Batch.length);
    const fitsPart = size <= part.roomBytes || (end === 0 && part.records.length === 0);
    if (!fitsPart || (fetching.bytes > 0 && fetching.bytes + size > fetching.maxBytes)) {
      fetching.isFull = true;
      break;
    }
    if (epoch >= 0) {
      batches.writeInt32BE(epoch, end + Batch.leaderEpoch);
    }
    part.offset = readUint64(batches, end) + batches.readInt32BE(end + Batch.lastOffsetDelta) + 1;
    part.roomBytes -= size;
    fetching.bytes += size;
    end += size;
  }
  if (end > 0) {
    // A view would keep the batches that were left out in memory.
    part.records.push(end === batches.length ? batches : Buffer.from(batches.subarray(0, end)));
  }
}

/** Reserves memory for the records of a poll. Records that do not fit are dropped and fetched again later. */
function keep(fetching: Fetching, bytes: number): boolean {
  if (fetching.bytes >= fetching.maxBytes) {
    return false;
  }
  const missing = fetching.bytes + bytes - fetching.memory.bytes;
  if (missing > 0 && !fetching.memory.tryKeep(missing)) {
    fetching.droppedBytes = bytes;
    return false;
  }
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
