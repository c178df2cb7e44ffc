import { endOfHistory, findHistories, historyTermOf } from "@dt/mq/internal";
import type { KafkaHost } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import { eachPartition, findOffset, groupOf, type Caller, type TopicPart } from "./handler.ts";

/*
 * A leader epoch names a history of a partition. An election loses no message, so it keeps the epoch. After a restore or a recovery,
 * a consumer's fetch is fenced. It then asks where its epoch has ended, and continues there.
 */

/** Below every history term. It exceeds the raft terms that earlier versions put in batches, because clients ignore a lower epoch. */
const FIRST_EPOCH = 2 ** 24 - 1;

/** Returns -1 if the host reports no epochs. */
export function epochOf(host: KafkaHost, historyTerm: number): number {
  return host.hasLeaderEpochs === true ? Math.max(historyTerm, FIRST_EPOCH) : -1;
}

/** The epoch of a partition by this node's metadata. */
export function knownEpoch(host: KafkaHost, groupId: number): number {
  return epochOf(host, knownHistoryTerm(host, groupId));
}

export function knownHistoryTerm(host: KafkaHost, groupId: number): number {
  return historyTermOf(host.topics.histories?.().get(groupId) ?? []);
}

/** Whether the client has its epoch from an earlier history. A client without epochs sends -1 or 0. */
export function isFenced(clientEpoch: number, historyTerm: number): boolean {
  return clientEpoch >= FIRST_EPOCH && clientEpoch < historyTerm;
}

interface EpochRequest {
  readonly topics: readonly TopicPart<{
    readonly index: number;
    readonly currentLeaderEpoch: number;
    readonly leaderEpoch: number;
  }>[];
}

export async function offsetForLeaderEpoch(
  host: KafkaHost,
  { topics }: EpochRequest,
  { peer }: Caller,
): Promise<object> {
  return {
    topics: await eachPartition(
      topics,
      async (topic, { index, currentLeaderEpoch, leaderEpoch }) => {
        const groupId = groupOf(host, topic, index);
        const nothing = { index, leaderEpoch: -1, endOffset: -1 };
        if (!host.access.allows(peer, "read", topic)) {
          return { ...nothing, errorCode: ErrorCode.topicDenied };
        }
        if (groupId === null) {
          return { ...nothing, errorCode: ErrorCode.unknownTopicOrPartition };
        }
        try {
          const nextOffset = await findOffset(host, groupId, "latest");
          const histories = await findHistories(host.channel, groupId, true);
          const endOffset = Math.min(nextOffset, endOfHistory(histories, leaderEpoch));
          return isFenced(currentLeaderEpoch, historyTermOf(histories))
            ? { ...nothing, errorCode: ErrorCode.fencedLeaderEpoch }
            : { index, leaderEpoch, endOffset, errorCode: ErrorCode.none };
        } catch (error) {
          return { ...nothing, errorCode: codeOf(error, ErrorCode.notLeader) };
        }
      },
    ),
  };
}
