import type { GroupRow } from "@dt/cluster";
import { startsHistory } from "@dt/raft/internal";
import type { Cluster } from "../cluster/cluster.ts";
import { groupsOn, type Group } from "../cluster/groups.ts";
import { DATA_DIR } from "../cluster/machine.ts";
import { Violation } from "../runtime/world.ts";
import { MARK } from "../workloads/application.ts";

/** Longer than the longest backoff of the reconciler. */
const SETTLE_MS = 90_000;
const RETURN_MS = 5000;
const CLEANUP_MS = 30_000;
/** A node reports a full disk until its next retry, for up to a minute. Four reruns cover that. */
const NO_SPACE_PAUSE_MS = 15_000;

/** Waits until the faults have ended, all machines form one cluster, and every replica has caught up. Otherwise it ends the run. */
export async function settle(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  await cluster.untilHealed();
  /** By group and term, the index that all replicas must apply. */
  const targets = new Map<string, number>();
  const problems = await world.waitFor(SETTLE_MS, () => {
    const groups = groupsOn(cluster.machines);
    const ofNodes = membershipProblems(cluster, groups[0]);
    ofNodes.push(...cluster.faults.names);
    return ofNodes.length > 0
      ? ofNodes
      : groups.flatMap((group) =>
          problemsOf(group, targets).map((text) => `${nameOf(group)} ${text}`),
        );
  });
  if (problems.length > 0) {
    throw new Violation("convergence", problems.slice(0, 4).join("; "));
  }
}

export function nameOf({ groupId, subject }: Group): string {
  return `group ${groupId} (${subject})`;
}

function membershipProblems({ machines, layout }: Cluster, { replicas, leader }: Group): string[] {
  const leaders = replicas.filter(({ role }) => role === "leader");
  if (leaders.length > 1) {
    return [`${leaders.map(({ machine }) => machine.name).join(" and ")} lead separate clusters`];
  }
  const ids = leader?.configuration.members.map(({ nodeId }) => nodeId);
  return [
    ...machines.flatMap(({ name, nodeId, raft }) => {
      if (raft === null) {
        return `${name} ${nodeId === 0 ? "never got an id" : "does not start"}`;
      }
      if (layout.hasPods && leader?.configuration.observers.includes(nodeId) === true) {
        return `${name} stays an observer`;
      }
      return ids?.includes(nodeId) === false ? `${name} is not a member` : [];
    }),
    ...(ids ?? [])
      .filter((id) => !machines.some(({ nodeId }) => nodeId === id))
      .map((id) => `node ${id} is still a member`),
  ];
}

function problemsOf(
  { groupId, entry, leader, replicas, voters, hasWitness }: Group,
  targets: Map<string, number>,
): string[] {
  if (leader === undefined) {
    return ["has no leader"];
  }
  const { term, lastIndex, configuration, degradedMs } = leader;
  const target = Math.max(targets.get(`${groupId}/${term}`) ?? lastIndex, configuration.index);
  targets.set(`${groupId}/${term}`, target);
  const wanted = entry?.members ?? configuration.members.map(({ nodeId }) => nodeId);
  const isMoving =
    entry !== null &&
    (voters.length !== wanted.length || !wanted.every((id) => voters.includes(id)));
  return [
    isMoving && `has voters ${voters.join()} instead of ${wanted.join()}`,
    configuration.nextVoters.length > 0 && "has a joint configuration",
    hasWitness !== (entry?.witness !== undefined) && "has not changed its witness",
    degradedMs > 0 && voters.length > 1 && "is degraded",
    ...wanted.map((id) => {
      const replica = replicas.find(({ nodeId }) => nodeId === id);
      if (replica === undefined || replica.isIncomplete) {
        return `${replica === undefined ? "does not run" : "is incomplete"} on node ${id}`;
      }
      return (replica.term !== term || replica.appliedIndex < target) && `lags on node ${id}`;
    }),
  ].filter((text) => text !== false);
}

/** Checks a settled cluster: its replica counts, its files, and its report of itself. */
export async function checkAtRest(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  await checkReplicaCounts(cluster);
  await world.waitFor(CLEANUP_MS, () => leftovers(cluster));
  leftovers(cluster).forEach((text) => world.fail("leftover", text));
  const groups = await cluster.retry("cluster groups", async () => {
    const result = await cluster.dt("cluster groups -o json");
    if (result.stdout.includes("ENOSPC")) {
      await world.sleep(NO_SPACE_PAUSE_MS);
    }
    return result;
  });
  const rows = JSON.parse(groups.stdout) as GroupRow[];
  world.fail(
    "replicas",
    ...rows.flatMap(({ groupId, lacksRecord }) =>
      lacksRecord ? `group ${groupId} has no witness record` : [],
    ),
  );
  const { differences } = JSON.parse((await cluster.complete("cluster status -o json")).stdout) as {
    differences: object[];
  };
  world.fail("divergence", ...differences.map((each) => JSON.stringify(each)));
}

/** A command that has succeeded in a healthy cluster has moved its groups. Default: all groups. */
export function checkMoved(
  { machines, faults, world }: Cluster,
  command: string,
  ids?: readonly number[],
): void {
  const moving = groupsOn(machines).filter(
    ({ groupId, entry, leader, voters }) =>
      (ids?.includes(groupId) ?? true) &&
      entry !== null &&
      leader !== undefined &&
      !entry.members.every((id) => voters.includes(id)),
  );
  // Nodes that were down get their replicas when they return.
  if (!faults.had(null, world.nowMs - RETURN_MS)) {
    world.fail(
      "honesty",
      ...moving.map((group) => `dt cluster ${command} succeeded, but ${nameOf(group)} still moves`),
    );
  }
}

/** Every group must get its replicas and its witness without an operator. */
export async function checkReplicaCounts(cluster: Cluster): Promise<void> {
  const missing = await cluster.world.waitFor(CLEANUP_MS, () => missingReplicas(cluster));
  missing.forEach((text) => cluster.world.fail("replicas", text));
}

export function missingReplicas({ machines }: Cluster): string[] {
  const systemReplicas = groupsOn(machines)[0].voters.length >= 5 ? 5 : 3;
  return groupsOn(machines).flatMap((group) => {
    const {
      replicas: stored = 0,
      defaultReplicas,
      members = [],
      founders = [],
      witness,
    } = group.entry ?? {};
    // The stored count of a system group is outdated after a change of the voters.
    const replicas = stored === defaultReplicas ? systemReplicas : stored;
    if (members.length < Math.min(replicas, machines.length)) {
      return `${nameOf(group)} has ${members.length} of ${replicas} replicas${founders.length <= members.length ? " since its creation" : ""}`;
    }
    return replicas === 2 && members.length === 2 && machines.length > 2 && witness === undefined
      ? `${nameOf(group)} has no witness`
      : [];
  });
}

function leftovers({ machines }: Cluster): string[] {
  const groups = groupsOn(machines);
  return machines.flatMap(({ name, nodeId, disk }) =>
    [...disk.directory(DATA_DIR).names.keys()].flatMap((folder) => {
      const group = groups.find(({ groupId }) => String(groupId) === folder);
      const isNeeded =
        !/^\d/u.test(folder) || group === groups[0] || group?.voters.includes(nodeId) === true;
      const files = isNeeded ? [] : disk.filesIn(`${DATA_DIR}/${folder}`);
      const contents = files.map((path) => disk.file(path).content());
      const record = String(
        contents[files.findIndex((path) => path.endsWith("/group.json"))] ?? "",
      );
      // A replica from before a recovery may have the only copy of discarded writes.
      const isAbandoned =
        startsHistory(0, group?.leader?.term ?? 0) &&
        (record.includes('"abandoned"') || !record.includes(String(group?.entry?.incarnation)));
      // A group whose id is in use keeps its term, its vote and its record.
      const hasData =
        group === undefined
          ? files.length > 0
          : !isAbandoned &&
            ((record !== "" && !record.includes('"deleted"')) ||
              contents.some((each) => each.includes(MARK)));
      return hasData
        ? `${name} keeps the files of ${group === undefined ? `deleted group ${folder}` : `moved ${nameOf(group)}`}`
        : [];
    }),
  );
}
