import type { ConfigProblem } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";

/** A configured member and its index in the list. */
export interface LocatedMember {
  readonly index: number;
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

/**
 * A node either lists the initial members of a new cluster or joins an existing one. A joining node
 * lists no members, listens at `listen`, and waits for `dt cluster add`.
 */
export function checkJoin(
  { hasMembers, joins, isAuto, hasListen, hasAdvertise }: JoinFacts,
  problems: ConfigProblem[],
): void {
  if (isAuto && joins) {
    problems.push({
      path: "cluster.join",
      message:
        "cannot be used with node.id auto, which joins automatically: remove it and set cluster.members",
    });
    return;
  }
  if (isAuto && !hasAdvertise) {
    problems.push({
      path: "advertise",
      message: "missing: with node.id auto, the node identifies itself by this address",
    });
  }
  if (!hasMembers && !joins) {
    problems.push({
      path: "cluster.members",
      message: "empty: list at least this node, or set cluster.join to join an existing cluster",
    });
  }
  if (hasMembers && joins) {
    problems.push({
      path: "cluster.join",
      message: "a joining node learns the members from the cluster: remove cluster.members",
    });
  }
  if (joins && !hasListen) {
    problems.push({ path: "listen", message: "missing: a joining node needs a listen address" });
  }
}

export interface JoinFacts {
  readonly hasMembers: boolean;
  readonly joins: boolean;
  /** `node.id` is `auto`. */
  readonly isAuto: boolean;
  readonly hasListen: boolean;
  readonly hasAdvertise: boolean;
}

/**
 * Checks that the members are distinct and include this node. `nodeId` is null if it is `auto` or
 * already reported as invalid.
 */
export function checkMembership(
  members: readonly LocatedMember[],
  nodeId: number | null,
  problems: ConfigProblem[],
): void {
  const ids = new Map<number, number>();
  const addresses = new Map<string, number>();
  for (const member of members) {
    const { index } = member;
    const path = `cluster.members[${index}]`;
    const sameId = ids.get(member.id);
    if (sameId !== undefined) {
      problems.push({
        path: `${path}.id`,
        message: `${member.id} is also the id of cluster.members[${sameId}]`,
      });
    }
    const address = formatAddress(member);
    const sameAddress = addresses.get(address);
    if (sameAddress !== undefined) {
      problems.push({
        path,
        message: `${address} is also the address of cluster.members[${sameAddress}]`,
      });
    }
    ids.set(member.id, sameId ?? index);
    addresses.set(address, sameAddress ?? index);
  }
  if (nodeId !== null && ids.size > 0 && !ids.has(nodeId)) {
    const known = [...ids.keys()].join(", ");
    problems.push({
      path: "node.id",
      message: `${nodeId} is not among the ids of cluster.members (${known})`,
    });
  }
}
