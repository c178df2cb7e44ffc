import { labelsByNode, type LabelsByNode } from "../metadata/labels.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { ClusterStatus, GroupRow } from "./cluster-status.ts";
import { NO_RECORD_SPARE, recordSpareOf, spareOf } from "./group-health.ts";

/** The groups whose fault tolerance an operation reduces. */
export interface Risk {
  /** Groups that become unavailable. */
  readonly stopped: readonly number[];
  /** Groups that become unavailable if one more node fails. */
  readonly fragile: readonly number[];
}

/** A zone or a machine, and what happens if all its nodes fail. */
export interface FailureDomain {
  readonly kind: "zone" | "machine";
  /** The label. A machine in a zone is named `zone/machine`. */
  readonly name: string;
  readonly nodes: readonly number[];
  /** The groups that are unavailable without these nodes, including those that already are. */
  readonly stopped: readonly number[];
}

type VotingGroup = Pick<GroupRow, "groupId" | "voters" | "hasWitness"> &
  Partial<Pick<GroupRow, "lacksRecord" | "leaderId" | "outlook">>;

/**
 * Returns the effect of losing each zone, and then each machine, in addition to the nodes that are down. A witness counts
 * only if the config group survives too. Empty if no node has labels.
 */
export function failureDomains(clusterStatus: ClusterStatus): FailureDomain[] {
  const groups = clusterStatus.groups
    .filter(({ state }) => state !== "removed")
    // A group that is still starting reports no voters.
    .map((group) => (group.voters.length > 0 ? group : { ...group, voters: group.members }));
  return domainsOf(groups, labelsByNode(clusterStatus.nodes), idsUp(clusterStatus));
}

/** See `failureDomains`. */
export function domainsOf(
  groups: readonly VotingGroup[],
  labels: LabelsByNode,
  up: ReadonlySet<number>,
): FailureDomain[] {
  return (["zone", "machine"] as const).flatMap((kind) => {
    const labeled = [...labels].filter(([, each]) => each[kind] !== undefined);
    const byName = Map.groupBy(labeled, ([, { zone, machine }]) =>
      (kind === "zone" ? [zone] : [zone, machine]).filter(Boolean).join("/"),
    );
    return Array.from(byName, ([name, members]) => {
      const nodes = members.map(([nodeId]) => nodeId);
      const spares = sparesWith(groups, without(up, nodes));
      const stopped = [...spares].filter(([, spare]) => spare < 0).map(([groupId]) => groupId);
      return { kind, name, nodes, stopped };
    }).toSorted((a, b) => a.name.localeCompare(b.name));
  });
}

/** How many more voters each group can lose. A negative value means that the group is already unavailable. */
export function sparesOf(clusterStatus: ClusterStatus): ReadonlyMap<number, number> {
  return sparesWith(clusterStatus.groups, idsUp(clusterStatus));
}

/** Returns the groups that are at risk while one or several nodes are stopped. */
export function riskOfAbsence(
  clusterStatus: ClusterStatus,
  nodeId: number | readonly number[],
): Risk {
  const upThen = without(idsUp(clusterStatus), [nodeId].flat());
  return compare(sparesOf(clusterStatus), sparesWith(clusterStatus.groups, upThen));
}

/**
 * Returns the groups that are at risk if a node leaves the cluster. A group shrinks if no other
 * node can take its replica.
 */
export function riskOfDeparture(
  clusterStatus: ClusterStatus,
  nodeId: number,
  successorId: number | null,
): Risk {
  const up = idsUp(clusterStatus);
  const takers = [...up, ...(successorId === null ? [] : [successorId])];
  const isReplaced = ({ groupId, voters }: GroupRow): boolean =>
    (groupId === CONFIG_GROUP_ID ? [successorId] : takers).some(
      (id) => id !== null && id !== nodeId && !voters.includes(id),
    );
  const groupsThen = clusterStatus.groups.map((group) =>
    isReplaced(group) ? group : { ...group, voters: group.voters.filter((id) => id !== nodeId) },
  );
  return compare(sparesOf(clusterStatus), sparesWith(groupsThen, up));
}

/** The arguments give the fault tolerance of each group before and after an operation. */
function compare(before: ReadonlyMap<number, number>, after: ReadonlyMap<number, number>): Risk {
  const worse = [...after].filter(([groupId, spare]) => spare < (before.get(groupId) ?? 0));
  const idsOf = (some: typeof worse): number[] => some.map(([groupId]) => groupId);
  return {
    stopped: idsOf(worse.filter(([, spare]) => spare < 0)),
    fragile: idsOf(worse.filter(([, spare]) => spare === 0)),
  };
}

/** How many more voters each group can lose while the nodes `up` run. The groups include the config group. */
export function sparesWith(
  groups: readonly VotingGroup[],
  up: ReadonlySet<number>,
): ReadonlyMap<number, number> {
  const config = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.voters ?? [];
  const present = (ids: readonly number[]): number[] => ids.filter((id) => up.has(id));
  const configSpare = spareOf(
    { voters: config, hasWitness: false, recordSpare: 0 },
    present(config).length,
  );
  const spare = ({
    voters,
    hasWitness,
    lacksRecord = false,
    leaderId = 0,
    outlook,
  }: VotingGroup): number => {
    if (outlook !== undefined && outlook.aloneMs > 0) {
      // Only the leader has the newest entries, so other nodes do not help.
      return up.has(leaderId) ? 0 : -1;
    }
    const there = present(voters);
    const recordSpare = lacksRecord ? NO_RECORD_SPARE : recordSpareOf(configSpare, config, there);
    return spareOf({ voters, hasWitness, recordSpare }, there.length);
  };
  return new Map(groups.map((group) => [group.groupId, spare(group)]));
}

function without(ids: ReadonlySet<number>, gone: readonly number[]): Set<number> {
  return new Set([...ids].filter((id) => !gone.includes(id)));
}

function idsUp({ nodes }: ClusterStatus): Set<number> {
  return new Set(nodes.filter(({ reason }) => reason === "").map(({ nodeId }) => nodeId));
}
