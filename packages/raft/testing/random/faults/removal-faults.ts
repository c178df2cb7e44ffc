import type { SimNode } from "../../sim/sim-node.ts";
import type { FaultContext } from "./fault-context.ts";
import { reviveLater } from "./node-faults.ts";
import { loseHolders } from "./wipe-faults.ts";
import { maxWiped } from "../run-profile.ts";

/** Makes a node delete its log and rejoin. */
export function removeLog(nemesis: FaultContext): void {
  const victim = nemesis.victim();
  if (victim === null || !isExpendable(nemesis, victim)) {
    return;
  }
  victim.removeLog();
  if (nemesis.random.chance(0.5)) {
    nemesis.revive(victim);
  } else {
    reviveLater(nemesis, victim);
  }
}

/** Makes the followers that have the latest writes delete their logs. */
export function removeHolders(nemesis: FaultContext): void {
  loseHolders(nemesis, (node) => {
    const isLost = isExpendable(nemesis, node);
    if (isLost) {
      node.removeLog();
    }
    return isLost;
  });
}

/** Whether a quorum of the other voters has lost no entries. Only those can become leader. */
function isExpendable({ cluster, profile }: FaultContext, node: SimNode): boolean {
  const voters = cluster.nodes.filter(({ id }) => id <= profile.voterCount);
  const behind = voters.filter((each) => each === node || each.disk.durable.isBehindRemoved);
  return behind.length <= maxWiped(voters.length);
}
