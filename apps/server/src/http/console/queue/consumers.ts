import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { Consumer } from "@dt/console/answers";
import { MqCommand } from "@dt/mq";
import {
  decodeJson,
  encodeJson,
  lagOf,
  lookupOf,
  offsetsOf,
  readPartitionName,
  TopicCache,
  type GroupDescription,
} from "@dt/mq/internal";
import { askPartitions } from "./ask-partitions.ts";

const SHOWN_PARTITIONS = 3;

/** Lists all consumer groups, with one call to each coordinator group and one to each node. */
export async function listConsumers(client: NodeClient): Promise<Consumer[]> {
  const { raft } = client;
  const options = { idempotent: true };
  const coordinators = await raft.call(
    MqCommand.coordinators,
    CONFIG_GROUP_ID,
    () => {},
    null,
    decodeJson<readonly number[]>,
    options,
  );
  const lists = await Promise.all(
    coordinators.map((groupId) =>
      raft.call(
        MqCommand.describeGroup,
        groupId,
        encodeJson,
        { group: "" },
        decodeJson<readonly GroupDescription[]>,
        options,
      ),
    ),
  );
  const topics = lookupOf(await new TopicCache(raft, CONFIG_GROUP_ID).all());
  const groups = lists.flat().map((group) => ({
    ...group,
    partitions: Array.from(offsetsOf(group, topics), ([name, offset]) => {
      const { topic, partition } = readPartitionName(name);
      return { topic, partition, offset, groupId: topics.find(topic)?.groupIds[partition] ?? 0 };
    }),
  }));
  const read = groups.flatMap(({ partitions }) => partitions.map(({ groupId }) => groupId));
  const summaries = await askPartitions(client, [...new Set(read)]);
  return groups.map(({ group, members, classic, partitions }) => {
    const known = partitions.flatMap(({ groupId, topic, partition, offset }) => {
      const summary = summaries.get(groupId);
      return summary === undefined
        ? []
        : { topic, partition, lag: lagOf(offset, summary), end: summary.nextOffset };
    });
    return {
      group,
      members: members.length + (classic?.members.length ?? 0),
      topics: [...new Set(partitions.map(({ topic }) => topic))].toSorted(),
      lag: known.length < partitions.length ? null : known.reduce((sum, { lag }) => sum + lag, 0),
      behind: known
        .filter(({ lag }) => lag > 0)
        .toSorted((a, b) => b.lag - a.lag)
        .slice(0, SHOWN_PARTITIONS)
        .map(({ topic, partition, lag, end }) => ({ topic, partition, offset: end - lag })),
    };
  });
}

/** Returns the `limit` consumer groups with an unknown or the largest lag, sorted by name so that rows do not move. */
export function furthestBehind(consumers: readonly Consumer[], limit: number): Consumer[] {
  return consumers
    .toSorted((a, b) => (b.lag ?? Infinity) - (a.lag ?? Infinity) || (a.group < b.group ? -1 : 1))
    .slice(0, limit)
    .toSorted((a, b) => (a.group < b.group ? -1 : 1));
}
