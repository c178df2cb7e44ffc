import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { Consumer } from "@dt/console/answers";
import { MqCommand } from "@dt/mq";
import { decodeJson, encodeJson, readPartitionName, type GroupDescription } from "@dt/mq/internal";
import { askPartitions } from "./ask-partitions.ts";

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
  const groups = lists.flat();
  const read = groups.flatMap(({ positions }) => positions.map(([, { groupId }]) => groupId ?? 0));
  const summaries = await askPartitions(client, [...new Set(read)]);
  return groups.map(({ group, members, classic, positions }) => {
    const names = [
      ...positions.map(([name]) => name),
      ...members.flatMap(({ partitions }) => partitions),
    ];
    return {
      group,
      members: members.length + (classic?.members.length ?? 0),
      topics: [...new Set(names.map((name) => readPartitionName(name).topic))].toSorted(),
      lag: positions.reduce((sum, [, { groupId = 0, offset }]) => {
        const end = summaries.get(groupId)?.nextOffset ?? offset;
        return sum + Math.max(0, end - offset);
      }, 0),
    };
  });
}

/** Returns the `limit` consumer groups with the largest lag, sorted by name so that rows do not move. */
export function furthestBehind(consumers: readonly Consumer[], limit: number): Consumer[] {
  return consumers
    .toSorted((a, b) => b.lag - a.lag || (a.group < b.group ? -1 : 1))
    .slice(0, limit)
    .toSorted((a, b) => (a.group < b.group ? -1 : 1));
}
