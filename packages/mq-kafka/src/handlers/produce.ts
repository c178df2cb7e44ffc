// Hot path: per batch. Bench: apps/bench mq.
import { errorCodeOf } from "@dt/codec/internal";
import type { KafkaHost } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import { groupOf, mapPaced, type Caller, type TopicPart } from "./handler.ts";
import { PartitionWriter } from "./partition-writer.ts";
import { describeDenial } from "./permissions.ts";
import { NO_TRANSACTIONS, noteOutcome, resumeProducer, type SentBatch } from "./producers.ts";

interface ProduceRequest {
  readonly transactionalId?: string | null;
  readonly acks: number;
  readonly timeoutMs: number;
  readonly topics: readonly TopicPart<{
    readonly index: number;
    readonly records: Buffer | null;
  }>[];
}

interface PartitionResult {
  readonly index: number;
  errorCode: ErrorCode;
  errorMessage: string | null;
  baseOffset: number;
  readonly logAppendTimeMs: number;
  logStartOffset: number;
}

interface Write extends SentBatch {
  readonly groupId: number;
  readonly result: PartitionResult;
  /** Whether the batch is the first of its partition. */
  readonly isFirst: boolean;
}

/** The bytes of a batch that its length field does not count. */
const HEAD_BYTES = 12;
/** The size of a batch without records. */
const MIN_BATCH_BYTES = 61;
/** The most batches of one request that are in flight. */
const WIDTH = 1024;
/** The position of the format version, in a batch and in the formats before it. */
const MAGIC_AT = 16;
/** Kafka applies the request's timeout only to `acks=all`, so other producers may send any value. */
const MIN_TIMEOUT_MS = 10_000;

/** Forwards the batches unchanged. Every batch is acknowledged by a quorum, even with `acks=1`. */
export async function produce(
  host: KafkaHost,
  request: ProduceRequest,
  caller: Caller,
): Promise<object | null> {
  const { topics, acks } = request;
  const timeoutMs = Math.max(
    request.timeoutMs,
    acks === -1 && request.timeoutMs > 0 ? 0 : MIN_TIMEOUT_MS,
  );
  const writes: Write[] = [];
  const responses = topics.map(({ name: topic, partitions }) => {
    const rejection = checkTopic(host, request, caller, topic);
    const results = partitions.map(({ index, records }) => {
      const groupId = groupOf(host, topic, index);
      const batches = batchesOf(records);
      const [first] = batches;
      if (rejection !== null || groupId === null) {
        if (first !== undefined) {
          noteOutcome(caller, { topic, index, batch: first }, false);
        }
        const denial =
          rejection === ErrorCode.topicDenied ? describeDenial(caller.peer, "write", topic) : null;
        const message =
          rejection === NO_TRANSACTIONS.errorCode ? NO_TRANSACTIONS.errorMessage : denial;
        return resultOf(index, rejection ?? ErrorCode.unknownTopicOrPartition, message);
      }
      if (caller.version < 3 && first?.[MAGIC_AT] !== 2) {
        return resultOf(index, ErrorCode.unsupportedFormat);
      }
      const result = resultOf(
        index,
        first === undefined ? ErrorCode.invalidRecord : ErrorCode.none,
      );
      batches.forEach((batch, at) =>
        writes.push({ topic, index, groupId, batch, result, isFirst: at === 0 }),
      );
      return result;
    });
    return { name: topic, partitions: results };
  });
  await mapPaced(writes, (write) => store(host, caller, write, timeoutMs), WIDTH);
  if (acks !== 0) {
    return { responses };
  }
  for (const { partitions } of responses) {
    const failed = partitions.find(({ errorCode }) => errorCode !== ErrorCode.none);
    if (failed !== undefined) {
      // As in Kafka, a closed connection is the only report that such a producer gets.
      throw new ProtocolError(`a batch with acks=0 failed with Kafka error ${failed.errorCode}`);
    }
  }
  return null;
}

/** Returns the error code of all partitions of a topic, or null. */
function checkTopic(
  host: KafkaHost,
  { transactionalId, acks }: ProduceRequest,
  { peer }: Caller,
  topic: string,
): ErrorCode | null {
  if ((transactionalId ?? "") !== "") {
    return NO_TRANSACTIONS.errorCode;
  }
  if (acks < -1 || acks > 1) {
    return ErrorCode.invalidAcks;
  }
  return host.access.allows(peer, "write", topic) ? null : ErrorCode.topicDenied;
}

/** Stores one batch and updates the result of its partition, which reports the first failure. */
async function store(
  host: KafkaHost,
  caller: Caller,
  write: Write,
  timeoutMs: number,
): Promise<void> {
  const { groupId, batch, result, isFirst } = write;
  const { writers, version } = caller;
  if (result.errorCode !== ErrorCode.none) {
    return;
  }
  const writer =
    writers.get(groupId) ?? new PartitionWriter(host, groupId, () => writers.delete(groupId));
  writers.set(groupId, writer);
  try {
    let offset: number;
    try {
      offset = await writer.write(batch, timeoutMs);
    } catch (error) {
      if (!isFirst) {
        throw error;
      }
      offset = await resumeProducer(host, caller, write, timeoutMs, error);
    }
    noteOutcome(caller, write, true);
    if (isFirst && result.errorCode === ErrorCode.none) {
      result.baseOffset = offset;
      result.logStartOffset = host.partitions.startOffset(groupId) ?? -1;
    }
  } catch (error) {
    noteOutcome(caller, write, false);
    if (result.errorCode === ErrorCode.none) {
      // After REQUEST_TIMED_OUT, a client retries at the same node. As in Kafka, the batch may be stored despite either code.
      const cause = errorCodeOf(error);
      const lacksLeader =
        cause === "DT_RAFT_NO_LEADER" ||
        (cause !== "DT_RAFT_NOT_READY" && host.leaderOf(groupId) === 0);
      const code = codeOf(error, lacksLeader ? ErrorCode.notLeader : ErrorCode.requestTimedOut);
      // Clients before version 4 do not know KAFKA_STORAGE_ERROR, and would not retry it.
      const known = code === ErrorCode.storageError && version < 4 ? ErrorCode.notLeader : code;
      Object.assign(result, resultOf(result.index, known, (error as Error).message));
    }
  }
}

/** Splits records into batches. Clients usually send one per partition, but may send several. */
function batchesOf(records: Buffer | null): readonly Buffer[] {
  const batches: Buffer[] = [];
  for (let at = 0; records !== null && at + HEAD_BYTES <= records.length;) {
    const end = endOfBatch(records, at);
    batches.push(records.subarray(at, end));
    at = end;
  }
  return batches;
}

/** Counts the batches of a request, and stops when there are more than `max`. */
export function countBatches({ topics }: ProduceRequest, max: number): number {
  let count = 0;
  for (const { partitions } of topics) {
    for (const { records } of partitions) {
      for (
        let at = 0;
        records !== null && at + HEAD_BYTES <= records.length && count <= max;
        count++
      ) {
        at = endOfBatch(records, at);
      }
    }
  }
  return count;
}

/** A batch with an invalid length extends to the end of the records, so that it is rejected as a whole. */
function endOfBatch(records: Buffer, at: number): number {
  const end = at + HEAD_BYTES + records.readInt32BE(at + 8);
  return end >= at + MIN_BATCH_BYTES && end <= records.length ? end : records.length;
}

function resultOf(
  index: number,
  errorCode: ErrorCode,
  errorMessage: string | null = null,
): PartitionResult {
  return {
    index,
    errorCode,
    errorMessage,
    baseOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset: -1,
  };
}
