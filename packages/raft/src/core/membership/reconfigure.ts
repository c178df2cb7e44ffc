import type { CoreState } from "../core-state.ts";
import { renewLease } from "../read/lease.ts";
import { Role } from "../output.ts";
import { grantReads } from "../read/reads.ts";
import { updateWitnessProgress } from "../witness/witness-progress.ts";

/**
 * Called when an append or a truncation changed the active configuration. A leader starts
 * replicating to new members and re-evaluates its quorums.
 */
export function reconfigure(s: CoreState): void {
  const known = new Set(s.peers);
  s.activate();
  s.out.hasConfigurationChange = true;
  s.isConfigurationSettled = false;
  if (s.role !== Role.leader) {
    return;
  }
  for (const peer of s.peers) {
    if (!known.has(peer)) {
      peer.reset(s.log.lastIndex + 1, s.nowMs);
      peer.sinceMs = s.nowMs;
    }
  }
  if (s.hasWitness) {
    updateWitnessProgress(s);
  }
  renewLease(s);
  // The acknowledgements already received may form a quorum now, and no more may arrive.
  grantReads(s);
}
