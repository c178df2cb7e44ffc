import { isJoint, isMemberOf } from "../../src/core/membership/membership.ts";
import type { SimMember } from "./sim-member.ts";

/**
 * Returns the leader of the highest term if it has applied its whole log. It may have no lease after a failed transfer.
 */
export function leaderAtRest(members: readonly SimMember[]): SimMember | null {
  let found: SimMember | null = null;
  let foundTerm = 0;
  for (const member of members) {
    const status = member.group?.status();
    if (status?.role === "leader" && status.term > foundTerm) {
      found = status.appliedIndex === status.lastIndex ? member : null;
      foundTerm = status.term;
    }
  }
  return found;
}

/** Whether all members of the latest configuration have applied the same log and no call is pending. */
export function areAtRest(members: readonly SimMember[]): boolean {
  const leader = leaderAtRest(members);
  const group = leader?.group;
  if (leader === null || group === undefined || group === null) {
    return false;
  }
  const { configuration } = group;
  const isSettled = !isJoint(configuration) && configuration.index <= group.status().commitIndex;
  return (
    isSettled &&
    members.every(
      ({ id, appliedIndex, waitingCalls }) =>
        waitingCalls === 0 &&
        (appliedIndex === leader.appliedIndex || !isMemberOf(configuration, id)),
    )
  );
}
