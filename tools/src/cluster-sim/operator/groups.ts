// The procedures for topics and other groups.
import { connect } from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import { checkMoved, checkReplicaCounts, nameOf, settle } from "../checks/convergence.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { groupsOn, type Group } from "../cluster/groups.ts";

const TREE_ID = 100;

function groupsOf({ machines }: Cluster, subject: string): Group[] {
  return groupsOn(machines).filter((group) => group.subject === subject);
}

export function drawReplicas({ machines }: Cluster, random: SimRandom): number {
  return Math.min(random.pick([2, 2, 3, 3, 3, 4, 5]), Math.max(3, machines.length));
}

export async function createTopic(
  cluster: Cluster,
  topic: string,
  partitions: number,
  replicas: number,
  settings: string = "",
): Promise<void> {
  // A small cluster reaches the default as it grows.
  const flag = replicas > cluster.machines.length ? "" : `--replicas ${replicas}`;
  await cluster.complete(
    `mq topic create ${topic} --partitions ${partitions} ${flag} ${settings}`,
    /exists/u,
  );
}

/** Deletes a topic if it exists, and usually creates it again. It must then be empty and accept messages. */
export async function recreateTopic(
  cluster: Cluster,
  topic: string,
  random: SimRandom,
): Promise<void> {
  const exists = (await cluster.complete("mq topic list")).stdout.includes(topic);
  const partitions = random.int(exists ? 0 : 1, 2);
  if (exists) {
    await cluster.complete(`mq topic delete ${topic} --yes`, /does not exist/u);
  }
  if (partitions > 0) {
    await createTopic(cluster, topic, partitions, drawReplicas(cluster, random));
  }
  cluster.onStep = null;
  await settle(cluster);
  await checkReplicaCounts(cluster);
  // Replicas measure their free space periodically.
  await cluster.world.sleep(3000);
  const offsets = await cluster.program(async () => {
    const producer = (await connect(cluster.endpoints, cluster.login("app"))).producer();
    return Promise.all(
      Array.from(
        { length: partitions },
        async (_, partition) => (await producer.send(topic, { partition, value: "first" })).offset,
      ),
    );
  });
  const { length } = groupsOf(cluster, topic);
  if (length !== partitions || offsets.some((offset) => offset !== 0)) {
    cluster.world.fail(
      "honesty",
      `${topic} should have ${partitions} empty partitions, but has ${length} groups and the offsets [${offsets.join()}]`,
    );
  }
}

/** Like `recreateTopic`, for a tree. Its group id is reused. */
export async function recreateTree(
  cluster: Cluster,
  exists: boolean,
  random: SimRandom,
): Promise<void> {
  if (exists) {
    await cluster.complete(`cluster remove-group ${TREE_ID} --yes`);
  }
  await cluster.complete(
    `cluster add-group --id ${TREE_ID} --replicas ${random.int(2, 3)}`,
    /exists/u,
  );
  await settle(cluster);
  if ((await cluster.dt(`kv get key --store ${TREE_ID}`)).code === 0) {
    cluster.world.fail("honesty", `the new group ${TREE_ID} has the data of the removed one`);
  }
  await cluster.complete(`kv put key value --store ${TREE_ID}`);
}

/** `groups` are all groups of one subject. */
export async function resize(
  cluster: Cluster,
  groups: readonly [Group, ...Group[]],
  count: number,
): Promise<void> {
  const [{ subject, entry }] = groups;
  const ids = groups.map(({ groupId }) => groupId);
  await cluster.complete(
    `cluster set-replicas ${count} ${entry?.kind === "partition" ? `--topic ${subject}` : `--group ${ids.join()}`} --yes`,
  );
  checkMoved(cluster, "set-replicas", ids);
  await settle(cluster);
  const wrong = groupsOf(cluster, subject).filter(
    (group) => group.entry?.replicas !== count || group.voters.length > count,
  );
  cluster.world.fail(
    "honesty",
    ...wrong.map((group) => `${nameOf(group)} was not resized to ${count}`),
  );
}
