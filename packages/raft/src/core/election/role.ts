import type { CoreState } from "../core-state.ts";
import type { NodeId } from "../message.ts";
import { DropReason, Role } from "../output.ts";
import { replyToReadIndex, dropAskedReads, NOT_CONFIRMED } from "../read/remote-reads.ts";
import { isLeaving } from "./succession.ts";
import { startElectionTimer } from "./timing.ts";

/** Enters `term` with `vote`. Messages that depend on them are held until both are durable. */
export function enterTerm(s: CoreState, term: number, vote: NodeId): void {
  s.term = term;
  s.vote = vote;
  s.grantTo = 0;
  s.postponedUntilMs = 0;
  // The same leader may return after a restart with leases enabled.
  s.isLeaderLeaseless = false;
  s.acks.clear();
  dropAskedReads(s);
  s.writes.hardStateChanged();
  s.out.hasRoleChange = true;
}

/**
 * Becomes a follower of `leaderId` (0 = unknown) in `term`, which is at least the current term. A
 * role change never modifies the log.
 */
export function becomeFollower(s: CoreState, term: number, leaderId: NodeId): void {
  if (term > s.term) {
    enterTerm(s, term, 0);
  }
  if (s.role === Role.leader) {
    loseLeadership(s);
  }
  if (s.leaderId !== leaderId) {
    dropAskedReads(s);
    s.leaderCommitIndex = 0;
    s.isLeaderLeaseless = false;
  }
  if (s.role !== Role.follower || s.leaderId !== leaderId) {
    s.role = Role.follower;
    s.leaderId = leaderId;
    s.out.hasRoleChange = true;
  }
}

function loseLeadership(s: CoreState): void {
  s.out.hasLostLeadership = true;
  s.out.dropSnapshotSends();
  s.leaseUntilMs = 0;
  s.transferTo = 0;
  s.isHeartbeatWanted = false;
  s.isAppendWanted = false;
  const reads = s.reads;
  for (let i = 0; i < reads.count; i++) {
    const token = reads.requests[i] as number;
    const asker = reads.askers[i] as NodeId;
    if (asker === 0) {
      (s.out.readDrops ??= []).push({ token, reason: DropReason.leadershipLost });
    } else {
      replyToReadIndex(s, asker, reads.runs[i] as number, token, NOT_CONFIRMED);
    }
  }
  reads.abandon();
  for (const { witness } of s.peers) {
    if (isLeaving(s)) {
      witness?.part(s.log.lastTerm, s.commitIndex);
    } else {
      witness?.forget();
    }
  }
  startElectionTimer(s);
}
