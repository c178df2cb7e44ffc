import type { AdminRefusal } from "./config-request.ts";
import type { CoreState } from "./core-state.ts";
import { isSameSet, quorumSize } from "./membership.ts";
import type { NodeId } from "./message.ts";

/**
 * Leader: why a change to the voters `next` would stop the group: too few of the present or of the next voters were heard
 * within an election timeout. A leader that is new waits for their first answers. Nodes that do not vote yet are not looked
 * at here; they have to catch up first.
 */
export function refuseSilence(s: CoreState, next: readonly NodeId[]): AdminRefusal | null {
  const { voters } = s.configs.active;
  if (isSameSet(voters, next)) {
    return null;
  }
  const silent = voters.filter((id) => id !== s.id && !isRecent(s, id));
  const missing = [...missingOf(voters, silent), ...missingOf(next, silent)];
  if (missing.length > 0) {
    return { reason: "silent", ids: [...new Set(missing)] };
  }
  const unheard = voters.filter((id) => s.peer(id)?.ackedSentAtMs === -1);
  const isTooEarly = [voters, next].some((half) => missingOf(half, unheard).length > 0);
  return isTooEarly ? { reason: "notReady" } : null;
}

/** Those of `voters` that are away, when the others are no majority. */
function missingOf(voters: readonly NodeId[], away: readonly NodeId[]): NodeId[] {
  const missing = voters.filter((id) => away.includes(id));
  return voters.length - missing.length < quorumSize(voters.length) ? missing : [];
}

/** It was heard, or the term began, within an election timeout. */
function isRecent(s: CoreState, id: NodeId): boolean {
  const heardMs = s.peer(id)?.heardMs ?? -Infinity;
  return s.nowMs - heardMs < s.options.electionTimeoutMinMs;
}
