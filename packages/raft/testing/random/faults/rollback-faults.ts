import { MessageKind } from "../../../src/core/message.ts";
import type { DirectoryCopy, SimNode } from "../../sim/sim-node.ts";
import { writeToLeader } from "./bursts.ts";
import { healLater } from "./link-faults.ts";
import type { FaultContext } from "./fault-context.ts";

/**
 * Copies a running follower's directory and restores the copy after a crash. Its start count is then correct, but its
 * later acknowledged entries are lost. Meanwhile, as many followers as the leader can spare learn the commit index
 * without receiving the entries. The leader is then partitioned, so that they could elect one of themselves.
 */
export function rollBack(nemesis: FaultContext): void {
  const { cluster, profile, random } = nemesis;
  const { leader, network } = cluster;
  const followers = cluster.nodes.filter((node) => node !== leader && node.isUp);
  if (leader === null || followers.length + 1 < cluster.nodes.length) {
    return;
  }
  const victim = random.pick(followers);
  const others = followers.filter((node) => node !== victim).map(({ id }) => id);
  const starved = new Set(others.slice(cluster.invariants.quorum - 2));
  const copy = victim.copy();
  network.hold(({ kind, to }) => kind === MessageKind.append && starved.has(to));
  writeToLeader(nemesis, 3);
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(0.2 * electionMs, 0.6 * electionMs, () => {
    network.cutOneWay(leader.id, victim.id);
    rollBackSoon(nemesis, victim, copy, 40);
  });
}

/** Waits until the group can detect the rollback, for at most slightly less than the victim's election timeout. */
function rollBackSoon(
  nemesis: FaultContext,
  victim: SimNode,
  copy: DirectoryCopy,
  tries: number,
): void {
  const { cluster, profile } = nemesis;
  const isTime = isNoticeable(cluster.nodes, victim, copy);
  if (!isTime && tries > 0) {
    const stepMs = (0.9 * profile.core.electionTimeoutMinMs) / 40;
    nemesis.later(stepMs, stepMs, () => rollBackSoon(nemesis, victim, copy, tries - 1));
    return;
  }
  cluster.network.unhold();
  cluster.network.take();
  if (isTime) {
    victim.rollBack(copy);
    nemesis.revive(victim);
    cutOffLeader(nemesis);
  }
  healLater(nemesis);
}

function cutOffLeader({ cluster, random }: FaultContext): void {
  const { leader, network, nodes } = cluster;
  network.heal();
  if (leader !== null && random.chance(0.8)) {
    const others = nodes.filter((node) => node !== leader).map(({ id }) => id);
    network.cut([leader.id], others);
  }
}

/**
 * Whether the group can detect that `victim` was rolled back to `copy`. The victim must not have voted since. Every
 * other node must have its entries or durably know that they are committed, and at least one must have them.
 */
function isNoticeable(nodes: readonly SimNode[], victim: SimNode, { log }: DirectoryCopy): boolean {
  const { durable, pendingWrites } = victim.disk;
  const { lastIndex, lastChain, hardState } = durable;
  const others = nodes.filter((node) => node !== victim);
  const holders = others.filter(
    ({ disk }) =>
      disk.durable.lastIndex >= lastIndex && disk.durable.chainAt(lastIndex) === lastChain,
  );
  return (
    victim.isUp &&
    pendingWrites === 0 &&
    log.lastIndex < lastIndex &&
    log.hardState.term === hardState.term &&
    log.hardState.vote === hardState.vote &&
    holders.length > 0 &&
    others.every((node) => holders.includes(node) || node.heard.synced.index >= lastIndex) &&
    others.every(({ isRolledBack }) => !isRolledBack)
  );
}
