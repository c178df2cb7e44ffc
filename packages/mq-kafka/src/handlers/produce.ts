// Hot path: per batch. Bench: apps/bench mq.
import { decodeOffset, MqCommand } from "@dt/mq";
import { RaftError } from "@dt/raft";
import type { ByteWriter } from "@dt/rpc";
import type { KafkaHost } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import { eachPartition, groupOf, type Caller, type TopicPart } from "./handler.ts";

interface ProduceRequest {
  readonly transactionalId?: string | null;
  readonly acks: number;
  readonly timeoutMs: number;
  readonly topics: readonly TopicPart<{
    readonly index: number;
    readonly records: Buffer | null;
  }>[];
}

interface Stored {
  readonly index: number;
  readonly errorCode: ErrorCode;
  readonly baseOffset: number;
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
}

/** The bytes of a batch that its length field does not count. */
const HEAD_BYTES = 12;

/** Forwards the batches unchanged. Every batch is acknowledged by a quorum, even with `acks=1`. */
export async function produce(
  host: KafkaHost,
  request: ProduceRequest,
  { peer }: Caller,
): Promise<object | null> {
  const isRejected = typeof request.transactionalId === "string";
  const responses = await eachPartition(request.topics, async (topic, { index, records }) => {
    if (isRejected) {
      return failed(index, ErrorCode.transactionsDenied);
    }
    return host.access.allows(peer, "write", topic)
      ? store(host, topic, index, records, request.timeoutMs)
      : failed(index, ErrorCode.topicDenied);
  });
  return request.acks === 0 ? null : { responses };
}

async function store(
  host: KafkaHost,
  topic: string,
  index: number,
  records: Buffer | null,
  timeoutMs: number,
): Promise<Stored> {
  const groupId = groupOf(host, topic, index);
  if (groupId === null) {
    return failed(index, ErrorCode.unknownTopicOrPartition);
  }
  try {
    const offsets = await Promise.all(
      batchesOf(records).map((batch) => storeBatch(host, groupId, batch, Math.max(1, timeoutMs))),
    );
    const [baseOffset] = offsets;
    return baseOffset === undefined
      ? failed(index, ErrorCode.corruptMessage)
      : {
          ...failed(index, ErrorCode.none),
          baseOffset,
          logStartOffset: host.partitions.startOffset(groupId) ?? -1,
        };
  } catch (error) {
    return failed(index, codeOf(error));
  }
}

/** Stores the batch locally if this node is the leader, and forwards it otherwise. */
async function storeBatch(
  host: KafkaHost,
  groupId: number,
  batch: Buffer,
  timeoutMs: number,
): Promise<number> {
  try {
    const stored = host.partitions.produce(groupId, batch, timeoutMs);
    if (stored !== null) {
      return await stored;
    }
  } catch (error) {
    // Leadership has moved, or the node is temporarily overloaded.
    if (!(error instanceof RaftError) || error.mayHaveExecuted) {
      throw error;
    }
  }
  return host.channel.call(MqCommand.produce, groupId, encodeBatch, batch, decodeOffset, {
    timeoutMs,
  });
}

function encodeBatch(writer: ByteWriter, batch: Buffer): void {
  writer.bytes(batch);
}

/** Splits records into batches. Clients usually send one per partition, but may send several. */
export function batchesOf(records: Buffer | null): readonly Buffer[] {
  const batches: Buffer[] = [];
  const bytes = records ?? Buffer.alloc(0);
  for (let at = 0; at + HEAD_BYTES <= bytes.length;) {
    const end = at + HEAD_BYTES + bytes.readInt32BE(at + 8);
    // Pass on the rest of a batch with an invalid length, so that it is rejected as a whole.
    const isWhole = end > at && end <= bytes.length;
    batches.push(bytes.subarray(at, isWhole ? end : bytes.length));
    at = isWhole ? end : bytes.length;
  }
  return batches;
}

function failed(index: number, errorCode: ErrorCode): Stored {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 };
}
