import { isError } from "@dt/codec/internal";
import { MqCommand } from "@dt/mq";
import { decodeOffset, encodeOffset } from "@dt/mq/internal";
import { codeOf, ErrorCode } from "../../protocol/error-code.ts";
import type { KafkaHost } from "../../kafka-host.ts";
import {
  eachPartition,
  findOffset,
  groupOf,
  mapPaced,
  refreshTopics,
  type Caller,
  type TopicPart,
} from "../handler.ts";
import { describeDenial, mayCreate } from "../permissions.ts";
import { MAX_PARTITIONS } from "../topic-identity.ts";

interface CreateRequest {
  readonly topics: readonly {
    readonly name: string;
    readonly count: number;
    /** The replicas of each new partition. */
    readonly assignments: readonly { readonly brokerIds: readonly number[] }[] | null;
  }[];
  readonly validateOnly: boolean;
}

/** Brokers named in assignments must exist, but the cluster places the partitions by current load. */
export async function createPartitions(
  host: KafkaHost,
  { topics, validateOnly }: CreateRequest,
  { peer }: Caller,
): Promise<object> {
  await refreshTopics(host);
  const nodeIds = new Set((await host.brokers()).map(({ nodeId }) => nodeId));
  const results = mapPaced(topics, async ({ name, count, assignments }) => {
    const respond = (errorCode: ErrorCode, errorMessage: string | null): object => {
      return { name, errorCode, errorMessage };
    };
    if (!mayCreate(host, peer, name)) {
      return respond(ErrorCode.topicDenied, describeDenial(peer, "create", name));
    }
    const known = host.topics.find(name)?.groupIds.length ?? 0;
    if (known === 0) {
      return respond(ErrorCode.unknownTopicOrPartition, `topic ${name} does not exist`);
    }
    if (count <= known || count > MAX_PARTITIONS) {
      const problem = `topic ${name} has ${known} partitions, and the new count must be higher and at most ${MAX_PARTITIONS}`;
      return respond(ErrorCode.invalidPartitions, problem);
    }
    const named = assignments?.flatMap(({ brokerIds }) => brokerIds) ?? [];
    const missing = named.find((nodeId) => !(host.hasNode?.(nodeId) ?? nodeIds.has(nodeId)));
    if (missing !== undefined) {
      return respond(ErrorCode.invalidAssignment, `node ${missing} does not exist`);
    }
    try {
      if (!validateOnly) {
        await host.alterTopic(name, { partitions: count }, peer);
      }
      return respond(ErrorCode.none, null);
    } catch (error) {
      return respond(codeOf(error), isError(error) ? error.message : null);
    }
  });
  return { results: await results };
}

interface DeleteRequest {
  readonly topics: readonly TopicPart<{ readonly index: number; readonly offset: number }>[];
}

/** Deletes the records before an offset. An offset of -1 deletes all records. */
export async function deleteRecords(
  host: KafkaHost,
  { topics }: DeleteRequest,
  { peer }: Caller,
): Promise<object> {
  return {
    topics: await eachPartition(topics, async (topic, { index, offset }) => {
      const groupId = groupOf(host, topic, index);
      const failed = (errorCode: ErrorCode): object => ({ index, lowWatermark: -1, errorCode });
      if (!host.access.mayTrim(peer, topic)) {
        return failed(ErrorCode.topicDenied);
      }
      if (groupId === null) {
        return failed(ErrorCode.unknownTopicOrPartition);
      }
      if (host.optionsOf(groupId).cleanup === "compact") {
        return failed(ErrorCode.policyViolation);
      }
      if (offset < -1 || !Number.isSafeInteger(offset)) {
        return failed(ErrorCode.offsetOutOfRange);
      }
      try {
        const end = offset === -1 ? await findOffset(host, groupId, "latest") : offset;
        const options = { idempotent: true };
        const lowWatermark = await (host.channelFor?.(peer) ?? host.channel).call(
          MqCommand.trim,
          groupId,
          encodeOffset,
          end,
          decodeOffset,
          options,
        );
        return { index, lowWatermark, errorCode: ErrorCode.none };
      } catch (error) {
        return failed(codeOf(error));
      }
    }),
  };
}
