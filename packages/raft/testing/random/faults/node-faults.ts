import type { SimNode } from "../../sim/sim-node.ts";
import { writeToLeader } from "./bursts.ts";
import type { FaultContext } from "./fault-context.ts";

/** Cuts the power, if possible while a write is in flight. */
export function crash(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  const { cluster, random } = nemesis;
  const isQuorate = cluster.nodes.filter((node) => node.isUp).length >= cluster.invariants.quorum;
  // A cluster that rarely has a quorum commits too little to be tested.
  if (victim !== null && (isQuorate || random.chance(0.1))) {
    writeToLeader(nemesis, 3);
    crashWhen(nemesis, victim, () => victim.disk.pendingWrites > 0, 150);
  }
}

/** Waits a while for `isTime`, then crashes the node, unless it is down already. */
function crashWhen(
  nemesis: FaultContext,
  node: SimNode,
  isTime: () => boolean,
  tries: number,
): void {
  if (!node.isUp) {
    return;
  }
  if (!isTime() && tries > 0) {
    const stepMs = Math.max(0.05, node.disk.timing.syncMaxMs / 3);
    nemesis.later(stepMs, stepMs, () => crashWhen(nemesis, node, isTime, tries - 1));
    return;
  }
  node.crash();
  reviveLater(nemesis, node);
}

/**
 * Pauses a leader with unreplicated entries until it is replaced. It then receives all messages in
 * a burst and crashes during the truncation.
 */
export function ambush(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null || leader.isPaused) {
    return;
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  const others = cluster.nodes.filter((node) => node !== leader).map(({ id }) => id);
  cluster.network.cut([leader.id], others);
  writeToLeader(nemesis, 3);
  nemesis.later(0.2 * electionMs, 0.5 * electionMs, () => {
    cluster.network.heal();
    if (!leader.isUp || leader.isPaused) {
      return;
    }
    leader.pause();
    nemesis.later(2 * electionMs, 4 * electionMs, () => writeToLeader(nemesis, 3));
    nemesis.later(3 * electionMs, 5 * electionMs, () => {
      nemesis.revive(leader);
      crashWhen(nemesis, leader, () => leader.disk.isTruncating, 200);
    });
  });
}

/** Every node loses power at the same instant. */
export function crashAll(nemesis: FaultContext): void {
  for (const node of nemesis.cluster.nodes) {
    if (node.isUp) {
      node.crash();
      reviveLater(nemesis, node);
    }
  }
}

export function stop(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    victim.stop();
    reviveLater(nemesis, victim);
  }
}

/** Crashes a node and restarts it immediately. */
export function flip(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    victim.crash();
    nemesis.revive(victim);
  }
}

/** Pauses a process and queues its input. Without leases, suspends the whole machine half of the time. */
export function pause(nemesis: FaultContext): void {
  if (!nemesis.profile.host.useLease && nemesis.random.chance(0.5)) {
    suspend(nemesis);
    return;
  }
  const victim = nemesis.victim();
  if (victim !== null) {
    const electionMs = nemesis.profile.core.electionTimeoutMinMs;
    victim.pause();
    nemesis.later(0.1 * electionMs, 4 * electionMs, () => nemesis.revive(victim));
  }
}

/** Suspends a machine, including its clocks. */
export function suspend(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    const electionMs = nemesis.profile.core.electionTimeoutMinMs;
    victim.suspend();
    nemesis.later(0.1 * electionMs, 4 * electionMs, () => nemesis.revive(victim));
  }
}

/** Stops the ticks of a process while it continues to receive messages. */
export function freezeTicks(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    const electionMs = nemesis.profile.core.electionTimeoutMinMs;
    victim.freezeTicks();
    nemesis.later(0.3 * electionMs, 4 * electionMs, () => victim.thawTicks());
  }
}

export function slowDisk(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    slowDown(nemesis, victim, 0.1);
  }
}

/** Makes the leader's disk slower than a round trip to the followers while clients write. */
export function slowLeaderDisk(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const electionMs = profile.core.electionTimeoutMinMs;
  if (cluster.leader !== null) {
    slowDown(nemesis, cluster.leader, 1);
    for (let i = 1; i <= 4; i++) {
      nemesis.later((i - 1) * electionMs, i * electionMs, () => writeToLeader(nemesis, 2));
    }
  }
}

function slowDown(nemesis: FaultContext, node: SimNode, minElections: number): void {
  const { random, profile } = nemesis;
  const electionMs = profile.core.electionTimeoutMinMs;
  const syncMaxMs = electionMs * random.between(minElections, 1.5);
  node.disk.timing = { ...profile.disk, syncMinMs: syncMaxMs / 2, syncMaxMs };
  nemesis.later(2 * electionMs, 6 * electionMs, () => {
    node.disk.timing = profile.disk;
  });
}

export function jumpWall(nemesis: FaultContext): void {
  const { cluster, random } = nemesis;
  random.pick(cluster.nodes).clock.jumpWall(random.between(-1, 1) * 86_400_000);
}

export function changeRate(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const [min, max] = profile.clockRates;
  random.pick(cluster.nodes).clock.setRate(random.pick([min, max]));
}

export function reviveLater(nemesis: FaultContext, node: SimNode): void {
  const electionMs = nemesis.profile.core.electionTimeoutMinMs;
  nemesis.later(0, 4 * electionMs, () => {
    if (!node.isUp) {
      nemesis.revive(node);
    }
  });
}
