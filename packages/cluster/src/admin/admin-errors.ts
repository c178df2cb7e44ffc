import { RaftError } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { ClusterStatus, NodeRow } from "../status/cluster-status.ts";

export function isKnown({ nodes }: ClusterStatus, nodeId: number): boolean {
  return nodes.some((each) => each.nodeId === nodeId);
}

export function invalidMembers(problem: string, options?: ErrorOptions): RaftError {
  return new RaftError({ code: "DT_RAFT_MEMBERS_INVALID", problems: [problem] }, options);
}

export function notAMember(nodeId: number): RaftError {
  return invalidMembers(`node ${nodeId}: not a member`);
}

/** Throws DT_RAFT_MEMBERS_INVALID if the zone has no node, which usually means a misspelled name. */
export function nodesInZone({ nodes }: ClusterStatus, zone: string): NodeRow[] {
  const found = nodes.filter((node) => node.zone !== undefined && node.zone === zone);
  if (found.length === 0) {
    const known = [...new Set(nodes.flatMap((node) => node.zone ?? []))].join(", ");
    const hint = known === "" ? "set node.zone on the nodes" : `the zones are ${known}`;
    throw invalidMembers(`no node is in zone ${JSON.stringify(zone)}: ${hint}`);
  }
  return found;
}

export function idsOfPresent({ nodes }: ClusterStatus): number[] {
  const away = nodes.filter(({ reason, isDrained }) => reason !== "" || isDrained);
  if (away.length > 0) {
    throw new ServerError({
      code: "DT_SERVER_NODES_AWAY",
      nodes: away.map(({ nodeId, reason }) => ({ nodeId, reason: reason || "drained" })),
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
      const reason = leaderId === 0 ? "no leader" : "membership change in progress";
      return { groupId, reason: problem?.reason ?? reason };
    }),
  });
}
