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

/** How many more voters each group can lose. A negative value means that the group is already unavailable. */
export function sparesOf(clusterStatus: ClusterStatus): ReadonlyMap<number, number> {
  return sparesWith(clusterStatus.groups, idsUp(clusterStatus));
}

/** Returns the groups that are at risk while a node is stopped. */
export function riskOfAbsence(clusterStatus: ClusterStatus, nodeId: number): Risk {
  const upThen = new Set([...idsUp(clusterStatus)].filter((id) => id !== nodeId));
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

function sparesWith(
  groups: readonly GroupRow[],
  up: ReadonlySet<number>,
): ReadonlyMap<number, number> {
  const config = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.voters ?? [];
  const present = (ids: readonly number[]): number[] => ids.filter((id) => up.has(id));
  const configSpare = spareOf(
    { voters: config, hasWitness: false, recordSpare: 0 },
    present(config).length,
  );
  const spare = ({ voters, hasWitness, lacksRecord, leaderId, outlook }: GroupRow): number => {
    if (outlook.aloneMs > 0) {
      // Only the leader has the newest entries, so other nodes do not help.
      return up.has(leaderId) ? 0 : -1;
    }
    const there = present(voters);
    const recordSpare = lacksRecord ? NO_RECORD_SPARE : recordSpareOf(configSpare, config, there);
    return spareOf({ voters, hasWitness, recordSpare }, there.length);
  };
  return new Map(groups.map((group) => [group.groupId, spare(group)]));
}

function idsUp({ nodes }: ClusterStatus): Set<number> {
  return new Set(nodes.filter(({ reason }) => reason === "").map(({ nodeId }) => nodeId));
}
