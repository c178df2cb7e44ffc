import type { MemberLists } from "../../src/core/membership/config-request.ts";
import { isJoint, isSameSet } from "../../src/core/membership/membership.ts";
import type { AdminCall } from "../sim/admin-call.ts";
import type { NodeId } from "../../src/core/message.ts";
import type { SimCluster } from "../sim/sim-cluster.ts";
import { requestOf } from "./faults/replica-faults.ts";

/**
 * Replaces each wiped member with a node that has a new id, as an administrator would. New nodes join as
 * observers and are promoted once they have caught up. Fails if the change does not complete.
 */
export function replaceWiped(cluster: SimCluster, voterCount: number): void {
  const lost = cluster.nodes.filter(({ isWiped }) => isWiped).map(({ id }) => id);
  const spares = cluster.nodes.filter(({ id }) => id > voterCount).map(({ id }) => id);
  const fresh = spares.slice(0, lost.length);
  const voters = Array.from({ length: voterCount }, (_, i) => i + 1);
  changeTo(cluster, { voters, observers: fresh });
  cluster.settle();
  const intact = voters.filter((id) => !lost.includes(id));
  changeTo(cluster, { voters: [...intact, ...fresh], observers: [] });
}

/** Like `replaceWiped`, for a group with a witness and any membership. The group shrinks if no spare node is left. */
export function replaceLost(cluster: SimCluster): void {
  const { configuration } = cluster.settle().core;
  const { voters, removed } = configuration;
  const isLost = (id: NodeId): boolean => id <= cluster.nodes.length && cluster.node(id).isWiped;
  const fresh = cluster.nodes
    .filter(({ id, isWiped }) => !isWiped && !voters.includes(id) && !removed.includes(id))
    .slice(0, voters.filter(isLost).length)
    .map(({ id }) => id);
  changeTo(cluster, { voters, observers: fresh });
  cluster.settle();
  changeTo(cluster, { voters: [...voters.filter((id) => !isLost(id)), ...fresh], observers: [] });
}

/** Retries if the request is rejected or the leader changes before it responds. */
function changeTo(cluster: SimCluster, next: MemberLists): void {
  let call: AdminCall | null = null;
  let askedAtMs = -Infinity;
  const isThere = (): boolean => {
    const { leader } = cluster;
    if (leader === null) {
      return false;
    }
    const { configuration } = leader.core;
    const isOver = !isJoint(configuration);
    if (isOver && areSame(configuration, next) && configuration.index <= leader.core.commitIndex) {
      return true;
    }
    const isRejected = (call?.answer?.refusal ?? null) !== null;
    const pauseMs = isRejected ? cluster.electionMs / 20 : cluster.electionMs;
    if (isOver && !areSame(configuration, next) && cluster.nowMs > askedAtMs + pauseMs) {
      askedAtMs = cluster.nowMs;
      call = cluster.ask(leader.id, requestOf(cluster, configuration, next));
    }
    return false;
  };
  cluster.runUntil(isThere, 20 * cluster.electionMs, "I13: a membership change");
}

function areSame(a: MemberLists, b: MemberLists): boolean {
  return isSameSet(a.voters, b.voters) && isSameSet(a.observers, b.observers);
}
