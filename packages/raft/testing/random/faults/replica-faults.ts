import type { ConfigRequest, MemberLists } from "../../../src/core/membership/config-request.ts";
import {
  type Configuration,
  isJoint,
  isMemberOf,
} from "../../../src/core/membership/membership.ts";
import type { NodeId } from "../../../src/core/message.ts";
import type { SimCluster } from "../../sim/sim-cluster.ts";
import type { SimNode } from "../../sim/sim-node.ts";
import { writeToLeader } from "./bursts.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";
import { putBack } from "./wipe-faults.ts";

/** Changes the replicas or the witness of a group with a witness while clients write. */
export function changeReplicas(nemesis: FaultContext): void {
  const { cluster, random } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const { configuration } = leader.core;
  if (isJoint(configuration)) {
    // The change completes automatically unless it is aborted.
    if (random.chance(0.3)) {
      nemesis.ask(leader.id, { action: "abort", prepareIndex: configuration.index });
    }
    return;
  }
  writeToLeader(nemesis, random.int(0, 3));
  const hasWitness = (configuration.witnesses ?? []).length > 0;
  const draw = random.chance(hasWitness ? 0.2 : 0.6) ? drawWitness : drawReplicas;
  nemesis.ask(leader.id, requestOf(cluster, configuration, draw(nemesis, configuration)));
}

/** The follower of a degraded leader loses its disk and returns with an empty one or an old copy. */
export function loseReplica(nemesis: FaultContext): void {
  const { cluster, random } = nemesis;
  const { leader } = cluster;
  const victim = leader === null ? null : expendable(nemesis, leader);
  if (victim === null) {
    return;
  }
  cluster.witness?.keepOnly(leader?.core.configuration.witnesses ?? []);
  victim.wipe();
  if (random.chance(0.5)) {
    putBack(victim);
  }
  reviveLater(nemesis, victim);
}

/** Builds the request that changes the membership to `next`. */
export function requestOf(
  { nodes }: SimCluster,
  { voters, observers }: Configuration,
  next: MemberLists & { readonly witnesses?: readonly NodeId[] },
): ConfigRequest {
  const { witnesses, ...lists } = next;
  const members = [...next.voters, ...next.observers]
    .filter((id) => id <= nodes.length)
    .map((nodeId) => ({ nodeId, host: "sim", port: 7000 + nodeId }));
  return {
    action: "prepare",
    old: { voters, observers },
    next: lists,
    members,
    leavesByItself: true,
    isForced: false,
    ...(witnesses === undefined ? {} : { witnesses }),
  };
}

/** Adds, removes or replaces one replica, using only nodes with intact disks. */
function drawReplicas({ cluster, random }: FaultContext, configuration: Configuration) {
  const { witnesses = [], removed } = configuration;
  const isIntact = (id: NodeId): boolean => id <= cluster.nodes.length && !cluster.node(id).isWiped;
  const replicas = new Set(configuration.voters.filter(isIntact));
  const observers = new Set(configuration.observers.filter(isIntact));
  const strangers = cluster.nodes
    .map(({ id }) => id)
    .filter((id) => isIntact(id) && !isMemberOf(configuration, id) && !removed.includes(id));
  if (strangers.length > 0 && (observers.size === 0 || random.chance(0.2))) {
    observers.add(random.pick(strangers));
  } else if (observers.size > 0) {
    const fresh = random.pick([...observers]);
    observers.delete(fresh);
    replicas.add(fresh);
  }
  if (replicas.size > 2) {
    const old = random.pick([...replicas]);
    replicas.delete(old);
    // Removed nodes never return.
    if (random.chance(0.6)) {
      observers.add(old);
    }
  }
  return { voters: [...replicas, ...witnesses], observers: [...observers] };
}

/** Replaces the witness, or occasionally removes it. */
function drawWitness({ cluster, random }: FaultContext, configuration: Configuration) {
  const { voters, observers, witnesses = [] } = configuration;
  const replicas = voters.filter((id) => !witnesses.includes(id));
  // Without a witness, the group would wait for the lost disk.
  const mayDoWithout = witnesses.length > 0 && !replicas.some((id) => cluster.node(id).isWiped);
  const next = mayDoWithout && random.chance(0.2) ? [] : [cluster.witness?.create() ?? 0];
  return { voters: [...replicas, ...next], observers, witnesses: next };
}

/**
 * Returns the second of two replicas if its disk can be lost safely: the witness follows the leader, no
 * membership change is in progress, and the leader has durably recorded that replica's store. Allowed
 * only once, because two wiped nodes with their old ids would vote for each other.
 */
function expendable({ cluster, adminCalls }: FaultContext, leader: SimNode): SimNode | null {
  const { configuration, commitIndex, term } = leader.core;
  const { voters, witnesses = [], index } = configuration;
  const followers = cluster.witness?.followersOf(leader, term) ?? [];
  const replicas = cluster.nodes.filter(({ id }) => voters.includes(id));
  const other = replicas.find((node) => node !== leader) ?? null;
  const isPair = replicas.length === 2 && replicas.includes(leader);
  const isDegraded = witnesses.length === 1 && witnesses.every((id) => followers.includes(id));
  const isSettled = !isJoint(configuration) && index <= commitIndex;
  const hasResponse = adminCalls.at(-1)?.answer !== null;
  return other !== null &&
    isPair &&
    isDegraded &&
    isSettled &&
    hasResponse &&
    !leader.isPaused &&
    !cluster.nodes.some(({ isWiped }) => isWiped) &&
    leader.stores.isDurable(other.id, other.stores)
    ? other
    : null;
}
