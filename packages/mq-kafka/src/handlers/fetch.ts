// Hot path: per fetch. Bench: apps/bench mq.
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
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import type { KafkaHost } from "../kafka-host.ts";
import { groupOf, type Caller, type TopicPart } from "./handler.ts";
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
  readonly topic: string;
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

const MAX_WAIT_MS = 60_000;
/** After the first leader responds, the others have this long to respond. */
const LATE_MS = 500;
/** Maximum bytes to buffer while waiting for the client's `minBytes`. */
const MAX_WAITING_BYTES = 4 << 20;
/** The pause between polls, so that small batches are not fetched one by one. */
const PAUSE_MS = 10;

/**
 * Polls immediately, then waits until `minBytes` are available or the time is up. The wait starts only after the
 * earlier requests on the connection have completed, so each client has at most one waiting fetch.
 */
export async function fetch(
  host: KafkaHost,
  request: FetchRequest,
  { peer, turn, closed }: Caller,
): Promise<object> {
  const parts = request.topics.flatMap(({ name, partitions }) => {
    const isAllowed = host.access.allows(peer, "read", name);
    return partitions.map(({ index, fetchOffset }): Part => {
      const groupId = groupOf(host, name, index);
      const known = groupId === null ? ErrorCode.unknownTopicOrPartition : ErrorCode.none;
      const errorCode = isAllowed ? known : ErrorCode.topicDenied;
      const found = { errorCode, startOffset: -1, nextOffset: -1, records: [] };
      return { topic: name, index, groupId: groupId ?? 0, offset: fetchOffset, ...found };
    });
  });
  const known = parts.filter(({ errorCode }) => errorCode === ErrorCode.none);
  const limit = Math.max(1, request.maxBytes);
  await pollNow(host, known, limit);
  const waitMs = Math.min(request.maxWaitMs, MAX_WAIT_MS);
  const minBytes = Math.min(request.minBytes, limit, MAX_WAITING_BYTES);
  if (waitMs > 0 && known.length > 0 && !hasEnough(parts, minBytes)) {
    await turn;
    const endMs = performance.now() + waitMs;
    let leftMs = waitMs;
    while (leftMs > 0 && !closed.aborted && !hasEnough(parts, minBytes)) {
      await pollUntil(host, known, limit - bytesOf(parts), leftMs, closed);
      leftMs = Math.floor(endMs - performance.now());
      if (leftMs > 0 && !hasEnough(parts, minBytes)) {
        await sleep(Math.min(leftMs, PAUSE_MS));
      }
    }
  }
  return { sessionId: 0, responses: toResponses(request.topics, parts) };
}

/**
 * Polls all leaders without waiting for data. A slow leader does not delay the others for long; its
 * partitions are returned empty.
 */
async function pollNow(host: KafkaHost, parts: readonly Part[], maxBytes: number): Promise<void> {
  const late = new AbortController();
  const polls = byLeader(host, parts).map((some) => poll(host, some, maxBytes, 0, late.signal));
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
  host: KafkaHost,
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
  const polls = byLeader(host, parts).map((some) => poll(host, some, maxBytes, waitMs, signal));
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

/** Groups partitions by leader. Partitions with an unknown leader are requested individually. */
function byLeader(host: KafkaHost, parts: readonly Part[]): readonly (readonly Part[])[] {
  const groups = Map.groupBy(parts, ({ groupId }) => host.leaderOf(groupId));
  return [...groups].flatMap(([leader, some]) => {
    const count = leader === 0 ? 1 : MAX_FETCH_PARTS;
    return Array.from({ length: Math.ceil(some.length / count) }, (_, at) =>
      some.slice(at * count, (at + 1) * count),
    );
  });
}

async function poll(
  host: KafkaHost,
  parts: readonly Part[],
  maxBytes: number,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const groupId = parts[0]?.groupId ?? 0;
  try {
    const fetched = await host.channel.call(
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
    take(parts, fetched);
    const elsewhere = parts.filter((_, at) => fetched.parts[at]?.outcome === PartOutcome.elsewhere);
    await Promise.all(
      parts.length === 1
        ? []
        : elsewhere.map((part) => poll(host, [part], maxBytes, waitMs, signal)),
    );
  } catch (error) {
    if (!signal.aborted) {
      parts.forEach((part) => (part.errorCode = codeOf(error)));
    }
  }
}

function take(parts: readonly Part[], fetched: Fetched): void {
  for (const [at, part] of parts.entries()) {
    const found = fetched.parts[at];
    if (found === undefined || found.outcome === PartOutcome.elsewhere) {
      continue;
    }
    part.errorCode = found.outcome === PartOutcome.ok ? ErrorCode.none : ErrorCode.offsetOutOfRange;
    part.startOffset = found.startOffset;
    part.nextOffset = found.nextOffset;
    if (found.bytes.length > 0) {
      part.records.push(found.bytes);
    }
  }
}

function hasEnough(parts: readonly Part[], minBytes: number): boolean {
  return bytesOf(parts) >= minBytes || parts.some(({ errorCode }) => errorCode !== ErrorCode.none);
}

function bytesOf(parts: readonly Part[]): number {
  let bytes = 0;
  for (const { records } of parts) {
    for (const { length } of records) {
      bytes += length;
    }
  }
  return bytes;
}

function toResponses(topics: FetchRequest["topics"], parts: readonly Part[]): object[] {
  let at = 0;
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(() => {
      const { index, errorCode, startOffset, nextOffset, records } = parts[at++] as Part;
      return {
        index,
        errorCode,
        highWatermark: nextOffset,
        lastStableOffset: nextOffset,
        logStartOffset: startOffset,
        abortedTransactions: null,
        preferredReadReplica: -1,
        records: records.length === 1 ? records[0] : Buffer.concat(records),
      };
    }),
  }));
}
