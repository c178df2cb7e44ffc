import { write } from "./bursts.ts";
import { healLater } from "./link-faults.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";

/** Makes the witness store unreachable for one node or for all. */
export function cutStore(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const { witness, nodes } = cluster;
  if (witness === null) {
    return;
  }
  const ids = nodes.map(({ id }) => id);
  witness.cut(random.chance(0.5) ? ids : [random.pick(ids)]);
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(0.2 * electionMs, 5 * electionMs, () => witness.heal());
}

/**
 * For a while, loses requests to the witness store and their responses, or executes requests after they have timed out.
 */
export function spoilStore(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const { witness } = cluster;
  if (witness === null) {
    return;
  }
  const before = witness.faults;
  const electionMs = profile.core.electionTimeoutMinMs;
  witness.faults = {
    delayMaxMs: electionMs * random.pick([0.05, 0.5]),
    lossRate: random.pick([0, 0.3]),
    lateRate: random.pick([0, 0.5]),
  };
  nemesis.later(electionMs, 8 * electionMs, () => {
    witness.faults = before;
  });
}

/**
 * Partitions the leader, which continues to write in degraded mode. It then fails around the time
 * that the other replica returns.
 */
export function changeSides(nemesis: FaultContext): void {
  const { cluster, random, profile } = nemesis;
  const { leader } = cluster;
  const other = cluster.nodes.find((node) => node !== leader);
  if (leader === null || other === undefined) {
    return;
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  cluster.network.cut([leader.id], [other.id]);
  for (let i = 0; i < 4; i++) {
    nemesis.later(0, 3 * electionMs, () => {
      if (leader.isUp) {
        write(nemesis, leader, random.int(1, 4));
      }
    });
  }
  nemesis.later(1.5 * electionMs, 4 * electionMs, () => {
    cluster.network.heal();
    nemesis.later(0, 3 * electionMs, () => {
      if (!leader.isUp || leader.isPaused) {
        return;
      }
      write(nemesis, leader, random.int(0, 3));
      if (random.chance(0.5)) {
        leader.crash();
        reviveLater(nemesis, leader);
      } else {
        cluster.network.cut([leader.id], [other.id]);
        cluster.witness?.cut([leader.id]);
        healLater(nemesis);
        nemesis.later(electionMs, 4 * electionMs, () => cluster.witness?.heal());
      }
    });
  });
}
