import type { CoreState } from "../core-state.ts";
import { lacksCommitted } from "../replication/heard-commit.ts";
import { isMemberOf, isVoterIn } from "../membership/membership.ts";
import { MessageKind, type NodeId, type VoteReply, type VoteRequest } from "../message.ts";
import { awaitsRecoveredPeer } from "./recovered-peer.ts";
import { becomeFollower } from "./role.ts";
import { isLeaderAlive, restartElectionTimer } from "./timing.ts";

/**
 * Handles a vote request. A grant is sent once it is durable. While a leader is alive, only its
 * designated successor gets a vote. A removed member is notified of its removal.
 */
export function onVoteRequest(
  s: CoreState,
  request: VoteRequest,
  isOutranked: boolean = false,
): void {
  if (request.from === s.leaderId) {
    // The leader has restarted, so it is no longer busy.
    s.postponedUntilMs = 0;
  }
  const removedAtIndex = removalOf(s, request);
  if (removedAtIndex > 0) {
    const kind = replyKind(request);
    s.out.send(voteReply(s, kind, request.from, s.term, false, removedAtIndex));
    return;
  }
  const isEligible = isUpToDate(s, request) && !awaitsRecoveredPeer(s, request.lastTerm);
  if (request.kind === MessageKind.preVote) {
    const isGranted = request.term > s.term && !isOutranked && !isLeaderAlive(s) && isEligible;
    const term = isGranted ? request.term : s.term;
    replyToVote(s, MessageKind.preVoteReply, request.from, term, isGranted);
    return;
  }
  const isRetry = request.term === s.term && request.from === s.vote;
  const isRival = !(request.isSuccessor && isVoterIn(s.configs.active, request.from));
  if (request.term < s.term || (!isRetry && isRival && isLeaderAlive(s))) {
    replyToVote(s, MessageKind.voteReply, request.from, s.term, false);
    return;
  }
  if (request.term > s.term) {
    becomeFollower(s, request.term, 0);
  }
  const canVote = isRetry || (s.vote === 0 && s.leaderId === 0);
  if (!canVote || !isEligible) {
    replyToVote(s, MessageKind.voteReply, request.from, s.term, false);
    return;
  }
  grant(s, request.from);
}

/**
 * Returns the index of the committed configuration that excludes the candidate, or 0. A candidate
 * with an up-to-date log may have been added by entries that this node lacks.
 */
function removalOf(s: CoreState, request: VoteRequest): number {
  const { active } = s.configs;
  if (isMemberOf(active, request.from) || isUpToDate(s, request)) {
    return 0;
  }
  const committed = s.configs.at(s.commitIndex);
  return isMemberOf(committed, request.from) ? 0 : committed.index;
}

function grant(s: CoreState, candidate: NodeId): void {
  if (s.vote !== candidate) {
    becomeFollower(s, s.term, s.leaderId);
    s.vote = candidate;
    s.writes.hardStateChanged();
  }
  restartElectionTimer(s);
  if (s.writes.isHardStateDurable) {
    replyToVote(s, MessageKind.voteReply, candidate, s.term, true);
  } else {
    s.grantTo = candidate;
  }
}

/** The election restriction (Raft paper, section 5.4.1): a leader must have every committed entry. */
function isUpToDate(s: CoreState, request: VoteRequest): boolean {
  const lastTerm = s.log.lastTerm;
  const isNewer =
    request.lastTerm > lastTerm ||
    (request.lastTerm === lastTerm && request.lastIndex >= s.log.lastIndex);
  return isNewer && !lacksCommitted(s, request.lastIndex, request.lastTerm);
}

export function replyToVote(
  s: CoreState,
  kind: VoteReply["kind"],
  to: NodeId,
  term: number,
  granted: boolean,
): void {
  s.out.send(voteReply(s, kind, to, term, granted, 0));
}

function voteReply(
  s: CoreState,
  kind: VoteReply["kind"],
  to: NodeId,
  term: number,
  granted: boolean,
  removedAtIndex: number,
): VoteReply {
  const level = s.options.maxLevel;
  return { kind, from: s.id, to, term, granted, removedAtIndex, wallMs: s.wallMs, level };
}

function replyKind({ kind }: VoteRequest): VoteReply["kind"] {
  return kind === MessageKind.preVote ? MessageKind.preVoteReply : MessageKind.voteReply;
}
