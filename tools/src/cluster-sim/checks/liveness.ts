import type { GroupRow } from "@dt/cluster";
import type { Cluster } from "../cluster/cluster.ts";
import { CONFIG, groupsOn, hasQuorum, type Group } from "../cluster/groups.ts";
import type { Machine } from "../cluster/machine.ts";
import type { Application } from "../workloads/application.ts";
import { brokersAt } from "../workloads/mq/kafka.ts";
import { nameOf } from "./convergence.ts";

/** An election, a request's timeout, and the expiry of a session or a lease fit into this several times. */
const SERVE_MS = 45_000;
/** Calls in the first moments of a fault can succeed on old state. */
const ONSET_MS = 6000;

/** Resolves with the activities that complete no new call in time. `isDue` selects the subjects that must be available. */
export function stalledActivities(
  app: Application,
  isDue: (subject: string) => boolean = () => true,
): Promise<string[]> {
  const { world } = app.cluster;
  const sinceMs = world.nowMs;
  app.hurry();
  const due = app.activities.filter(({ needs }) => needs.every(isDue));
  return world.waitFor(SERVE_MS, () =>
    due.filter(({ servedMs }) => servedMs < sinceMs).map(({ name }) => name),
  );
}

/** While a fault of `victims` lasts, checks every group that has a quorum without them. `groups` are from before the fault. */
export async function checkDuringFault(
  app: Application,
  groups: readonly [Group, ...Group[]],
  victims: readonly Machine[],
): Promise<void> {
  const { cluster } = app;
  const { world } = cluster;
  const healthyIn = ({ groupId }: Group): Machine[] =>
    cluster.machines.filter(
      (each) => !victims.includes(each) && !cluster.hasDamagedHeader(each, groupId),
    );
  const hasConfig = hasQuorum(groups[0], groups[0], healthyIn(groups[0]));
  const due = groups.filter((group) => hasQuorum(group, groups[0], healthyIn(group)));
  const isDue = (subject: string): boolean =>
    // Permissions expire without the config group.
    (hasConfig || !(cluster.layout.isSecured || subject === CONFIG)) &&
    groups.every((group) => group.subject !== subject || due.includes(group));
  await world.sleep(ONSET_MS);
  const problems = await Promise.all([
    stalledActivities(app, isDue),
    world.waitFor(SERVE_MS, () =>
      groupsOn(cluster.machines)
        .filter(
          ({ groupId, leader }) =>
            leader === undefined && due.some((each) => each.groupId === groupId),
        )
        .map(nameOf),
    ),
  ]);
  if (problems.flat().length > 0) {
    world.fail(
      "liveness",
      `unavailable during ${cluster.faults.names.join()}: ${problems.flat().join(", ")}`,
    );
  }
  await checkStatus(cluster, groups);
  if ("kafka" in cluster.layout.settings) {
    await checkBrokers(cluster, groups[0]);
  }
}

/** A node that names only itself keeps its Kafka clients, so it must be a majority alone. */
async function checkBrokers(cluster: Cluster, config: Group): Promise<void> {
  const asked = cluster.machines.filter((each) => each.isUp && !hasQuorum(config, config, [each]));
  await Promise.all(
    asked.map(async (machine) => {
      // The fault may keep the node from responding.
      const ids = await cluster.program(() => brokersAt(cluster, machine)).catch(() => []);
      if (ids.length === 1 && ids[0] === machine.nodeId) {
        cluster.world.fail("brokers", `${machine.name} says that it is the only Kafka broker`);
      }
    }),
  );
}

/** The status must not promise more than the running nodes can keep. */
async function checkStatus(cluster: Cluster, groups: readonly [Group, ...Group[]]): Promise<void> {
  const up = cluster.machines.filter(({ isUp, mayExit }) => isUp || mayExit);
  const { code, stdout } = await cluster.dt("cluster groups -o json --timeout 4000");
  for (const { groupId, outlook } of JSON.parse(stdout || "[]") as GroupRow[]) {
    const group = groups.find((each) => each.groupId === groupId);
    const further = up
      .filter(({ nodeId }) => group?.voters.includes(nodeId))
      .slice(0, Math.max(0, outlook.spare));
    if (
      group !== undefined &&
      (code === 0 || outlook.spare >= 0) &&
      // A degraded leader needs no other vote.
      !(outlook.aloneMs > 0 && outlook.spare === 0) &&
      !hasQuorum(
        group,
        groups[0],
        up.filter((each) => !further.includes(each)),
      )
    ) {
      cluster.world.fail(
        "honesty",
        `dt cluster groups exits with ${code}, and says that ${nameOf(group)} tolerates ${outlook.spare} more failures`,
      );
    }
  }
}
