import type { SimNode } from "../../sim/sim-node.ts";
import { write } from "./bursts.ts";
import { healLater } from "./link-faults.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";
import { maxWiped } from "../run-profile.ts";

/** A node loses power and its disk. It returns with its old id, on an empty disk or an old copy. */
export function wipe(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim === null || !isExpendable(nemesis, victim)) {
    return;
  }
  lose(nemesis, victim);
  if (nemesis.random.chance(0.5)) {
    nemesis.revive(victim);
  } else {
    reviveLater(nemesis, victim);
  }
}

function lose({ random }: FaultContext, node: SimNode): void {
  node.wipe();
  if (random.chance(0.5)) {
    putBack(node);
  }
}

/** Replaces the lost disk with an old copy. */
export function putBack({ disk, stores }: SimNode): void {
  disk.putBack();
  stores.putBack();
}

/** The followers that have the latest writes lose their disks. */
export function wipeHolders(nemesis: FaultContext): void {
  loseHolders(nemesis, (node) => {
    const isLost = isExpendable(nemesis, node);
    if (isLost) {
      lose(nemesis, node);
    }
    return isLost;
  });
}

/**
 * Replicates writes to a minimal quorum. Those followers then lose their data through `loseOne`, if
 * it returns true, and restart while the leader is partitioned.
 */
export function loseHolders(nemesis: FaultContext, loseOne: (node: SimNode) => boolean): void {
  const { cluster, profile, random } = nemesis;
  const { leader } = cluster;
  const others = cluster.nodes.filter(({ id }) => id !== leader?.id && id <= profile.voterCount);
  if (leader === null || leader.id > profile.voterCount) {
    return;
  }
  const first = random.int(0, others.length - 1);
  const holderCount = Math.floor(profile.voterCount / 2);
  const inTurn = [...others.slice(first), ...others.slice(0, first)];
  const holders = inTurn.slice(0, holderCount);
  const rest = inTurn.slice(holderCount).map(({ id }) => id);
  cluster.network.cut([leader.id, ...holders.map(({ id }) => id)], rest);
  const electionMs = profile.core.electionTimeoutMinMs;
  write(nemesis, leader, random.int(1, 3));
  nemesis.later(0.3 * electionMs, electionMs, () => {
    for (const node of holders) {
      if (loseOne(node)) {
        nemesis.revive(node);
      }
    }
    cluster.network.heal();
    cluster.network.cut(
      [leader.id],
      cluster.nodes.filter((node) => node !== leader).map(({ id }) => id),
    );
    nemesis.later(2 * electionMs, 4 * electionMs, () => healLater(nemesis));
  });
}

/**
 * Whether the disk can be lost safely. Every other voter must have durably recorded the node's store
 * and current start, because only nodes that met the member before can detect the loss.
 */
function isExpendable({ cluster, profile }: FaultContext, node: SimNode): boolean {
  const voters = cluster.nodes.filter(({ id }) => id <= profile.voterCount);
  const intact = voters.filter(({ isWiped }) => !isWiped);
  return (
    intact.includes(node) &&
    voters.length - intact.length < maxWiped(voters.length) &&
    intact.every((other) => other === node || other.stores.isDurable(node.id, node.stores))
  );
}
