import { writeToLeader } from "./bursts.ts";
import type { FaultContext } from "./fault-context.ts";

/**
 * The leader and a minimal quorum become quiescent while the others are partitioned. Those voters then restart and
 * forget the quiescence, and the others request their votes. The leader stays quiescent until it receives a read.
 */
export function restartQuiescent(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader, network } = cluster;
  const others = cluster.nodes.filter((node) => node !== leader);
  if (leader === null || others.length < 2) {
    return;
  }
  const { quorum } = cluster.invariants;
  const voters = others.slice(0, quorum - 1);
  const rivals = others.slice(quorum - 1).map(({ id }) => id);
  network.cut([leader.id, ...voters.map(({ id }) => id)], rivals);
  const { electionTimeoutMinMs: electionMs, electionTimeoutMaxMs } = profile.core;
  nemesis.later(3 * electionTimeoutMaxMs, 5 * electionTimeoutMaxMs, () => {
    network.heal();
    network.cut([leader.id], rivals);
    for (const voter of voters) {
      if (voter.isUp) {
        voter.crash();
        nemesis.revive(voter);
      }
    }
    for (let i = 0; i < 10; i++) {
      nemesis.later(electionMs, 5 * electionMs, () => writeToLeader(nemesis, 1));
    }
    // Only one read, because it wakes the leader.
    nemesis.later(2 * electionMs, 5 * electionMs, () => cluster.read(leader.id));
    nemesis.later(5 * electionMs, 6 * electionMs, () => network.heal());
  });
}
