import { ServerError } from "../errors.ts";
import { isReachable, type ClusterStatus, type NodeRow } from "../status/cluster-status.ts";
import { riskOfDeparture, sparesWith } from "../status/fault-tolerance.ts";

/** Returns an error if the nodes may still lead a group that has a voter elsewhere. */
export function checkDrained(
  { nodes, groups }: ClusterStatus,
  ids: readonly number[],
): ServerError | null {
  const movable = groups.filter(({ voters }) => voters.some((id) => !ids.includes(id)));
  const problemsOf = (node: NodeRow): string | [] => {
    const led = movable.flatMap(({ groupId, leaderId }) =>
      leaderId === node.nodeId ? groupId : [],
    );
    if (led.length > 0) {
      return `node ${node.nodeId} still leads group${led.length > 1 ? "s" : ""} ${led.join(", ")}`;
    }
    return isReachable(node) ? [] : `node ${node.nodeId} does not respond`;
  };
  const problems = nodes.filter(({ nodeId }) => ids.includes(nodeId)).flatMap(problemsOf);
  return problems.length > 0
    ? new ServerError({ code: "DT_SERVER_DRAIN_PENDING", problems })
    : null;
}

/**
 * Returns an error if a group needs the nodes for its quorum. Other drained nodes count as absent, because they may be stopped
 * at any time. Ignores groups with one replica, which no wait would help.
 */
export function checkQuorums(
  { nodes: all, groups }: ClusterStatus,
  ids: readonly number[],
): ServerError | null {
  const absent = [...ids, ...all.flatMap(({ nodeId, isDrained }) => (isDrained ? nodeId : []))];
  const config = groups.slice(0, 1);
  const groupIds = groups.flatMap((group) => {
    const { groupId, state, voters, nodes } = group;
    if (state === "removed" || voters.length < 2 || !voters.some((id) => ids.includes(id))) {
      return [];
    }
    // A replica that has failed, is cut off or is paused does not vote. The other nodes matter for the witness.
    const others = config
      .flatMap((row) => row.nodes)
      .filter(({ nodeId }) => !voters.includes(nodeId));
    const up = [...nodes, ...others].flatMap(({ nodeId, phase, isCutOff, isPaused }) =>
      phase === "running" && !isCutOff && !isPaused && !absent.includes(nodeId) ? nodeId : [],
    );
    return (sparesWith([...config, group], new Set(up)).get(groupId) ?? 0) < 0 ? groupId : [];
  });
  return groupIds.length > 0
    ? new ServerError({ code: "DT_SERVER_QUORUM_NEEDED", groupIds })
    : null;
}

/** Returns an error if a group would lose its quorum when the node leaves the cluster. */
export function checkDeparture(
  clusterStatus: ClusterStatus,
  nodeId: number,
  successorId: number | null,
): ServerError | null {
  const { stopped } = riskOfDeparture(clusterStatus, nodeId, successorId);
  return stopped.length === 0
    ? null
    : new ServerError({ code: "DT_SERVER_QUORUM_NEEDED", groupIds: stopped });
}
