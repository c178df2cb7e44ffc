import { RaftError, type Member } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { ClusterStatus, NodeRow } from "./cluster-status.ts";

export function isReachable({ reason }: NodeRow): boolean {
  return reason === "";
}

export function isKnown({ nodes }: ClusterStatus, nodeId: number): boolean {
  return nodes.some((each) => each.nodeId === nodeId);
}

/** Nothing is left of the node: fine for one that has been replaced, and a slip otherwise. */
export function assertReplaced(
  clusterStatus: ClusterStatus,
  nodeId: number,
  successor: Member | null,
): void {
  if (successor === null || !isKnown(clusterStatus, successor.nodeId)) {
    throw notAMember(nodeId);
  }
}

export function notAMember(nodeId: number): RaftError {
  const problems = [`node ${nodeId}: not a member`];
  return new RaftError({ code: "DT_RAFT_MEMBERS_INVALID", problems });
}

export function idsOfPresent({ nodes }: ClusterStatus): number[] {
  const away = nodes.filter(({ reason, isDrained }) => reason !== "" || isDrained);
  if (away.length > 0) {
    throw new ServerError({
      code: "DT_SERVER_NODES_AWAY",
      nodes: away.map(({ nodeId, reason }) => ({ nodeId, reason: reason || "it is drained" })),
    });
  }
  return nodes.map(({ nodeId }) => nodeId);
}

export function pending({ groups }: ClusterStatus, groupIds: readonly number[]): ServerError {
  const waiting = groups.filter(({ groupId }) => groupIds.includes(groupId));
  return new ServerError({
    code: "DT_SERVER_GROUP_PENDING",
    groups: waiting.map(({ groupId, problems, leaderId }) => {
      const [problem] = problems;
      const reason = leaderId === 0 ? "nobody leads it" : "its leader is at it";
      return { groupId, reason: problem?.reason ?? reason };
    }),
  });
}
