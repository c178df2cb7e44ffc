// An election after the crash of the leader, without the election timeout. Each follower starts a pre-vote when it learns of the
// crash, and grants pre-votes from then on. A live leader is therefore deposed only if a quorum is wrong about it.
//
// The followers learn of the crash at almost the same time. To avoid a split vote, each withdraws for a better candidate. If that
// round elects nobody, the election timeout expires as usual.
import type { CoreState } from "../core-state.ts";
import { MessageKind, type NodeId, type VoteRequest } from "../message.ts";
import { Role } from "../output.ts";
import { askWitnesses } from "../witness/witnessing.ts";
import { askPeer, askPeers, becomePreCandidate, mayCampaign } from "./candidate.ts";
import { becomeFollower } from "./role.ts";

/** Ignores the hint while the leader may have a lease, because the hint can be wrong. */
export function onPeerDown(s: CoreState, id: NodeId, preferred: readonly NodeId[]): void {
  const { preVote, fastFailover = true } = s.options;
  const isLeader = s.role === Role.follower && s.leaderId === id;
  if (!isLeader || !s.isLeaderLeaseless || !preVote || !fastFailover) {
    return;
  }
  becomeFollower(s, s.term, 0);
  s.isLeaderDown = true;
  s.postponedUntilMs = 0;
  if (!mayCampaign(s) || s.applyMs > 0) {
    // A pre-vote for the current term is never granted. It makes the candidates that this node has rejected ask again.
    askPeers(s, MessageKind.preVote, s.term);
    return;
  }
  const { electionDeadlineMs } = s;
  becomePreCandidate(s);
  s.electionDeadlineMs = electionDeadlineMs;
  s.failover = { preferred, asked: [] };
  const leader = s.peer(id);
  if (s.hasWitness && leader !== null && isPreCandidate(s)) {
    leader.hasRejected = true;
    askWitnesses(s);
  }
}

/** Compares this node with another pre-candidate of a failover. Returns true if it must reject the request. */
export function outranks(s: CoreState, request: VoteRequest): boolean {
  const { failover } = s;
  const { from, term, lastTerm, lastIndex } = request;
  // Each member is outranked only once, because the members may disagree about their order.
  if (failover === null || !isPreCandidate(s) || failover.asked.includes(from)) {
    return false;
  }
  const lead = lastTerm - s.log.lastTerm || lastIndex - s.log.lastIndex;
  if (term > s.term && (lead > 0 || (lead === 0 && failover.preferred.includes(from)))) {
    becomeFollower(s, s.term, 0);
    return false;
  }
  // The first request may have arrived before that member learned of the crash.
  s.failover = { ...failover, asked: [...failover.asked, from] };
  askPeer(s, from, MessageKind.preVote, s.term + 1);
  return true;
}

function isPreCandidate(s: CoreState): boolean {
  return s.role === Role.preCandidate;
}
