import { MqCommand, type SeekTarget } from "@dt/mq";
import { findMessageTime, decodeFetchReply, encodeFetch } from "@dt/mq/internal";
import type { KafkaHost } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import { eachPartition, findOffset, groupOf, type Caller, type TopicPart } from "./handler.ts";
import { knownEpoch } from "./leader-epochs.ts";

/** A lookup by time reads a batch, so fewer of them run concurrently. */
const LOOKUP_WIDTH = 32;
const LATEST = -1;
const EARLIEST = -2;
const NO_BATCH = Buffer.alloc(0);

interface OffsetsRequest {
  readonly topics: readonly TopicPart<{ readonly index: number; readonly timestamp: number }>[];
}

export async function listOffsets(
  host: KafkaHost,
  { topics }: OffsetsRequest,
  { peer }: Caller,
): Promise<object> {
  return {
    topics: await eachPartition(
      topics,
      async (topic, { index, timestamp }) => {
        const groupId = groupOf(host, topic, index);
        const nothing = { index, timestamp: -1, offset: -1, leaderEpoch: -1 };
        if (!host.access.allows(peer, "read", topic)) {
          return { ...nothing, errorCode: ErrorCode.topicDenied };
        }
        if (groupId === null) {
          return { ...nothing, errorCode: ErrorCode.unknownTopicOrPartition };
        }
        if (timestamp < EARLIEST) {
          // Later versions define further lookups.
          return { ...nothing, errorCode: ErrorCode.unsupportedVersion };
        }
        try {
          const leaderEpoch = knownEpoch(host, groupId);
          const target = toSeekTarget(timestamp);
          const offset = await findOffset(host, groupId, target);
          if (typeof target === "string") {
            return { ...nothing, offset, leaderEpoch, errorCode: ErrorCode.none };
          }
          const { parts } = await host.channel.call(
            MqCommand.fetch,
            groupId,
            encodeFetch,
            { maxBytes: 1, waitMs: 0, parts: [{ groupId, offset }] },
            decodeFetchReply,
            { idempotent: true },
          );
          const batch = parts[0]?.bytes ?? NO_BATCH;
          // An empty batch means that no message has this timestamp or a later one.
          return batch.length === 0
            ? { ...nothing, errorCode: ErrorCode.none }
            : {
                ...nothing,
                timestamp: await findMessageTime(batch, offset),
                offset,
                leaderEpoch,
                errorCode: ErrorCode.none,
              };
        } catch (error) {
          return { ...nothing, errorCode: codeOf(error, ErrorCode.notLeader) };
        }
      },
      LOOKUP_WIDTH,
    ),
  };
}

function toSeekTarget(timestamp: number): SeekTarget {
  if (timestamp === LATEST) {
    return "latest";
  }
  return timestamp === EARLIEST
    ? "earliest"
    : { timestampMs: Math.min(timestamp, Number.MAX_SAFE_INTEGER) };
}
