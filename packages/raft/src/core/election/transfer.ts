import type { AdminRejection } from "../membership/config-request.ts";
import type { CoreState } from "../core-state.ts";
import { MessageKind, type NodeId } from "../message.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import {
  isHeldByWitness,
  isLeaving,
  isSuccessorReady,
  mayApplyLate,
  STALLED_MS,
} from "./succession.ts";

/**
 * Leadership transfer (Raft thesis, section 3.10). The leader stops accepting proposals, waits until its
 * log is committed, applied and durable on the target, and sends TimeoutNow. If no other leader emerges
 * within an election timeout, the transfer is aborted and the leader continues.
 */
export function onTransfer(s: CoreState, token: number, to: NodeId): void {
  const refusal = beginTransfer(s, to);
  (s.out.answers ??= []).push({ token, index: 0, refusal });
}

/** Starts a transfer without producing a response. A leader that is no longer a voter calls this automatically. */
export function beginTransfer(s: CoreState, wanted: NodeId): AdminRejection | null {
  if (s.role !== Role.leader) {
    return { reason: "notLeader" };
  }
  const to = wanted === 0 ? (bestSuccessor(s)?.id ?? 0) : wanted;
  const peer = s.peer(to);
  if (peer === null || !canLead(s, peer)) {
    return { reason: "target", to };
  }
  if (s.transferTo === to) {
    return null;
  }
  s.transferTo = to;
  s.isTimeoutNowSent = false;
  s.transferDeadlineMs = s.nowMs + s.options.electionTimeoutMinMs;
  s.isAppendWanted = true;
  advanceTransfer(s);
  return null;
}

/** Leader: sends TimeoutNow if the transfer target is ready. */
export function advanceTransfer(s: CoreState): void {
  const peer = s.peer(s.transferTo);
  if (s.isTimeoutNowSent || peer === null || !isSuccessorReady(s) || isHeldByWitness(s)) {
    return;
  }
  s.isTimeoutNowSent = true;
  sendTimeoutNow(s, peer);
}

/** Leader: aborts the transfer if it timed out or the target was removed. */
export function tickTransfer(s: CoreState): void {
  if (s.nowMs < s.transferDeadlineMs && s.peer(s.transferTo) !== null) {
    if (mayApplyLate(s)) {
      advanceTransfer(s);
    }
    return;
  }
  s.transferTo = 0;
  transferIfLeaving(s);
}

/** Leader: if it is no longer a voter, tries to transfer leadership. Called on every tick. */
export function transferIfLeaving(s: CoreState): void {
  if (isLeaving(s)) {
    beginTransfer(s, 0);
  }
}

/**
 * After TimeoutNow, voters may elect another leader while this one is alive. The message can arrive
 * at any time in the term, so the lease stays disabled even if the transfer fails.
 */
function sendTimeoutNow(s: CoreState, { id }: Peer): void {
  s.isLeaseGivenUp = true;
  s.leaseUntilMs = 0;
  s.out.send({ kind: MessageKind.timeoutNow, from: s.id, to: id, term: s.term });
}

/** Leader: the responsive replicas that could take over. */
export function successors(s: CoreState): Peer[] {
  return s.peers.filter(
    (peer) =>
      canLead(s, peer) &&
      peer.applyMs < STALLED_MS &&
      !peer.isPaused &&
      s.nowMs - peer.heardMs < s.options.electionTimeoutMinMs,
  );
}

/** Returns the successor with the fastest state machine, and then the highest match index. The most recent response breaks ties. */
function bestSuccessor(s: CoreState): Peer | null {
  const [best = null] = successors(s).toSorted(
    (a, b) => a.applyMs - b.applyMs || b.matchIndex - a.matchIndex || b.heardMs - a.heardMs,
  );
  return best;
}

/** Whether the peer is a replica that votes; during a membership change, in the new configuration. */
function canLead(s: CoreState, peer: Peer): boolean {
  return peer.witness === null && (s.nextQuorum === 0 ? peer.isOldVoter : peer.isNextVoter);
}
