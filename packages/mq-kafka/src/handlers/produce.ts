// Hot path: per batch. Bench: apps/bench mq.
import type { KafkaHost } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import { groupOf, mapPaced, type Caller, type TopicPart } from "./handler.ts";
import { PartitionWriter } from "./partition-writer.ts";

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
  baseOffset: number;
  readonly logAppendTimeMs: number;
  logStartOffset: number;
}

interface Write {
  readonly groupId: number;
  readonly batch: Buffer;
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

/** Forwards the batches unchanged. Every batch is acknowledged by a quorum, even with `acks=1`. */
export async function produce(
  host: KafkaHost,
  request: ProduceRequest,
  { peer, writers }: Caller,
): Promise<object | null> {
  const { topics, transactionalId } = request;
  const timeoutMs = Math.max(1, request.timeoutMs);
  const writes: Write[] = [];
  const responses = topics.map(({ name, partitions }) => {
    const rejection =
      typeof transactionalId === "string"
        ? ErrorCode.transactionsDenied
        : host.access.allows(peer, "write", name)
          ? null
          : ErrorCode.topicDenied;
    const results = partitions.map(({ index, records }) => {
      const groupId = groupOf(host, name, index);
      if (rejection !== null || groupId === null) {
        return resultOf(index, rejection ?? ErrorCode.unknownTopicOrPartition);
      }
      const batches = batchesOf(records);
      const result = resultOf(
        index,
        batches.length === 0 ? ErrorCode.corruptMessage : ErrorCode.none,
      );
      batches.forEach((batch, at) => writes.push({ groupId, batch, result, isFirst: at === 0 }));
      return result;
    });
    return { name, partitions: results };
  });
  await mapPaced(writes, (write) => store(host, writers, write, timeoutMs), WIDTH);
  return request.acks === 0 ? null : { responses };
}

/** Stores one batch and updates the result of its partition, which reports the first failure. */
async function store(
  host: KafkaHost,
  writers: Caller["writers"],
  { groupId, batch, result, isFirst }: Write,
  timeoutMs: number,
): Promise<void> {
  if (result.errorCode !== ErrorCode.none) {
    return;
  }
  const writer =
    writers.get(groupId) ?? new PartitionWriter(host, groupId, () => writers.delete(groupId));
  writers.set(groupId, writer);
  try {
    const offset = await writer.write(batch, timeoutMs);
    if (isFirst && result.errorCode === ErrorCode.none) {
      result.baseOffset = offset;
      result.logStartOffset = host.partitions.startOffset(groupId) ?? -1;
    }
  } catch (error) {
    if (result.errorCode === ErrorCode.none) {
      Object.assign(result, resultOf(result.index, codeOf(error)));
    }
  }
}

/** Splits records into batches. Clients usually send one per partition, but may send several. */
export function batchesOf(records: Buffer | null): readonly Buffer[] {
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

function resultOf(index: number, errorCode: ErrorCode): PartitionResult {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 };
}
