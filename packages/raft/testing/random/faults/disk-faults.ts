import type { SimNode } from "../../sim/sim-node.ts";
import { writeToLeader } from "./bursts.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";

/** Fails a sync. The process must exit without acknowledging its contents. */
export function failSync(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null) {
    victim.disk.failNextSync();
    writeToLeader(nemesis, 3);
    reviveLater(nemesis, victim);
  }
}

/** Flips a bit in an entry and forces it to be read. */
export function flipBit(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  const lastIndex = victim?.disk.durable.lastIndex ?? 0;
  if (victim !== null && lastIndex > 0 && isSpare(nemesis)) {
    victim.disk.flipBit(nemesis.random.int(1, lastIndex));
    restartDamaged(nemesis, victim);
  }
}

/** Misdirects a write to the position of another entry. */
export function misdirect(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim !== null && isSpare(nemesis)) {
    victim.disk.misdirectNextWrite();
    writeToLeader(nemesis, 3);
    restartDamaged(nemesis, victim);
  }
}

/** Whether a quorum remains if one more disk is corrupted. */
function isSpare({ cluster }: FaultContext): boolean {
  const good = cluster.nodes.filter(({ disk }) => !disk.durable.isDamaged).length;
  return good > cluster.invariants.quorum;
}

/** Restarts the node, which detects the corruption when it opens its log. An operator repairs it later. */
function restartDamaged(nemesis: FaultContext, victim: SimNode): void {
  const electionMs = nemesis.profile.core.electionTimeoutMinMs;
  nemesis.later(0.5 * electionMs, 2 * electionMs, () => {
    if (victim.isUp) {
      victim.stop();
    }
    reviveLater(nemesis, victim);
    nemesis.later(4 * electionMs, 8 * electionMs, () => {
      victim.disk.repair();
      reviveLater(nemesis, victim);
    });
  });
}
