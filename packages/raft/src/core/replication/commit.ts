import { settleConfiguration } from "../membership/config-change.ts";
import type { CoreState } from "../core-state.ts";
import type { Peer } from "./progress.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { isReadable } from "../read/readable.ts";
import { onReadable } from "../read/reads.ts";
import { advanceTransfer } from "../election/transfer.ts";

/**
 * Leader: commits the highest index of its own term that is durable on a quorum (of each half, in a joint
 * configuration). Entries of earlier terms are committed indirectly (Raft paper, section 5.4.2). The leader's disk
 * counts like any other, so a group may commit before the leader's write is durable, but a sole voter never does.
 */
export function advanceCommit(s: CoreState): void {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).matchIndex;
  }
  const index = reachedByQuorum(s, s.writes.durableIndex);
  if (index <= s.commitIndex || index < s.termStartIndex) {
    return;
  }
  const wasReadable = isReadable(s);
  // The value comes from an array of doubles. Without truncation, V8 would box it and every index derived from it.
  s.commitIndex = Math.trunc(index);
  if (!wasReadable) {
    onReadable(s);
  }
  if (!s.isConfigurationSettled) {
    settleConfiguration(s);
  }
  if (s.transferTo !== 0) {
    advanceTransfer(s);
  }
}
