import type { CoreState } from "../core-state.ts";
import { becomeLeader } from "../replication/leader.ts";
import { forgetCommit, lacksCommitted } from "../replication/heard-commit.ts";
import {
  MessageKind,
  type NodeId,
  type TimeoutNow,
  type VoteReply,
  type VoteRequest,
} from "../message.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { dropAskedReads, tickAskedReads } from "../read/remote-reads.ts";
import { becomeFollower, enterTerm } from "./role.ts";
import { noteWallClock } from "../log/timestamp.ts";
import {
  campaignDelayMs,
  excuseStall,
  isLeaderAlive,
  restartElectionTimer,
  startElectionTimer,
} from "./timing.ts";
import { acceptLoss, awaitsLostCommits } from "./accepted-loss.ts";
import { awaitsRecoveredPeer, isRecoveryReportDue } from "./recovered-peer.ts";
import { replyToVote } from "./voter.ts";
import { askWitnesses, finishReleases } from "../witness/witnessing.ts";

export function tickElection(s: CoreState, sinceLastTickMs: number): void {
  tickAskedReads(s);
  if (s.config.isHeld?.() === true) {
    // The members are released together, so their timers must differ then. An only voter campaigns at once.
    if (s.peers.length > 0) {
      startElectionTimer(s);
    }
    return;
  }
  if (isRecoveryReportDue(s) && mayCampaign(s)) {
    // A pre-vote for the current term starts no election.
    askPeers(s, MessageKind.preVote, s.term);
  }
  if (s.hasWitness && isAsking(s)) {
    askWitnesses(s);
  } else if (s.hasWitness) {
    finishReleases(s);
  }
  if (s.nowMs < s.electionDeadlineMs + campaignDelayMs(s) || s.nowMs < s.postponedUntilMs) {
    return;
  }
  if (s.leaderId !== 0 && excuseStall(s, sinceLastTickMs)) {
    return;
  }
  if (!mayCampaign(s)) {
    if (s.leaderId !== 0) {
      // Like a candidate, it no longer reports the silent leader, or sends clients there.
      becomeFollower(s, s.term, 0);
    }
    if (s.isVoter && awaitsLostCommits(s, s.term)) {
      // A pre-vote for the current term only reports the end of the log.
      startElectionTimer(s);
      askPeers(s, MessageKind.preVote, s.term);
      acceptLoss(s);
    }
    askAboutRemoval(s);
    return;
  }
  if (awaitsRecoveredPeer(s, s.log.lastTerm)) {
    startElectionTimer(s);
    return;
  }
  if (s.role === Role.candidate && !s.hasOwnVote) {
    // The disk is slow and no vote request has been sent yet. A new term would wait for the disk just as long.
    startElectionTimer(s);
    return;
  }
  becomePreCandidate(s);
}

/**
 * Whether this node may campaign. It must be a voter, or have lost its vote in an entry that may be uncommitted,
 * and must not have been notified of its removal. It must also have applied every configuration that it knows to
 * be committed: with an outdated one, it could be elected alongside the current leader.
 */
export function mayCampaign(s: CoreState): boolean {
  const { active, list } = s.configs;
  const next = list[1];
  const isApplied =
    next === undefined || next.index > s.commitIndex || next.index <= s.appliedIndex;
  const isVoter = s.isVoter ? s.removedAtIndex <= active.index : s.isVoterUntilCommit;
  const isWhole = !lacksCommitted(s, s.log.lastIndex, s.log.lastTerm);
  return isVoter && !s.isStateMissing && isApplied && isWhole && s.config.isHeld?.() !== true;
}

/**
 * A non-voter that has lost contact with the leader may have been removed. It never campaigns, so
 * it would not find out. It therefore requests a pre-vote for the current term, which is never
 * granted, but the rejection reports the removal.
 */
function askAboutRemoval(s: CoreState): void {
  if (s.role === Role.follower && !s.isVoter && !s.isVoterUntilCommit && !s.isRemoved) {
    startElectionTimer(s);
    askPeers(s, MessageKind.preVote, s.term);
  }
}

/**
 * Handles an administrator's request to campaign. It is rejected while a lease may depend on this
 * node, because voting for itself would break its promise not to vote.
 */
export function onCampaign(s: CoreState, token: number, mayLose: boolean): void {
  const isFree = s.isLeaderLeaseless || !isLeaderAlive(s);
  if (mayLose && isFree) {
    forgetCommit(s, s.log.lastIndex, s.log.lastTerm);
  }
  const may = s.role === Role.leader || (isFree && mayCampaign(s));
  (s.out.answers ??= []).push({
    token,
    index: 0,
    refusal: may ? null : { reason: "cannotCampaign" },
  });
  if (may && s.role === Role.follower) {
    becomePreCandidate(s);
  }
}

/**
 * Starts an election at the leader's request. It skips the pre-vote, and voters do not wait for the leader to time out.
 */
export function onTimeoutNow(s: CoreState, { from, term }: TimeoutNow): void {
  if (term === s.term && from === s.leaderId && s.role === Role.follower && mayCampaign(s)) {
    becomeCandidate(s);
    s.isSuccessor = true;
  }
}

/**
 * Checks that the node could win before it increments its term, so that a partitioned node does not disrupt the group.
 */
export function becomePreCandidate(s: CoreState): void {
  startRound(s, Role.preCandidate);
  if (!s.options.preVote || hasVoteQuorum(s)) {
    becomeCandidate(s);
    return;
  }
  askPeers(s, MessageKind.preVote, s.term + 1);
  if (s.hasWitness) {
    askWitnesses(s);
  }
}

/** Vote requests are sent once the node's own vote is durable, see `onHardStateDurable`. */
function becomeCandidate(s: CoreState): void {
  startRound(s, Role.candidate);
  enterTerm(s, s.term + 1, s.id);
  s.hasOwnVote = false;
}

function startRound(s: CoreState, role: Role): void {
  dropAskedReads(s);
  s.isSuccessor = false;
  s.failover = null;
  const hadPreVote = s.role === Role.preCandidate && role === Role.candidate;
  s.role = role;
  s.leaderId = 0;
  s.out.hasRoleChange = true;
  for (const peer of s.peers) {
    if (peer.witness !== null) {
      peer.witness.forget();
      peer.witness.hasPreVoted = hadPreVote && peer.hasGranted;
    }
    peer.hasGranted = false;
    peer.hasRejected = false;
  }
  startElectionTimer(s);
}

/** Called when (term, vote) is durable. Sends the pending vote grant and counts the node's own vote. */
export function onHardStateDurable(s: CoreState): void {
  if (s.grantTo !== 0) {
    replyToVote(s, MessageKind.voteReply, s.grantTo, s.term, true);
    s.grantTo = 0;
  }
  if (s.role === Role.candidate && !s.hasOwnVote) {
    s.hasOwnVote = true;
    restartElectionTimer(s);
    askPeers(s, MessageKind.vote, s.term);
    countVotes(s);
    if (s.hasWitness && isAsking(s)) {
      askWitnesses(s);
    }
  }
}

export function onVoteReply(s: CoreState, reply: VoteReply): void {
  const isPreVote = reply.kind === MessageKind.preVoteReply;
  const peer = s.peer(reply.from);
  if (peer === null) {
    return;
  }
  noteWallClock(s, peer, reply.wallMs);
  if (s.config.assumedLevel !== undefined && s.log.lastIndex === 0) {
    peer.voteLevel = reply.level ?? 0;
  }
  if (s.isOutAt(reply.removedAtIndex)) {
    s.removedAtIndex = Math.max(s.removedAtIndex, reply.removedAtIndex);
    becomeFollower(s, Math.max(s.term, reply.term), 0);
    return;
  }
  if (reply.term > s.term && !(isPreVote && reply.granted)) {
    becomeFollower(s, reply.term, 0);
    return;
  }
  const asked = isPreVote ? Role.preCandidate : Role.candidate;
  const askedTerm = isPreVote ? s.term + 1 : s.term;
  if (s.role !== asked) {
    return;
  }
  if (!reply.granted) {
    peer.hasRejected = true;
    if (s.hasWitness && isAsking(s)) {
      askWitnesses(s);
    }
    return;
  }
  if (reply.term !== askedTerm) {
    return;
  }
  peer.hasGranted = true;
  countVotes(s);
}

/** Counts the votes again after a witness has responded. */
export function recountVotes(s: CoreState): void {
  if (isAsking(s)) {
    countVotes(s);
  }
}

/** Whether the vote requests of this round have been sent. */
function isAsking(s: CoreState): boolean {
  return s.role === Role.preCandidate || (s.role === Role.candidate && s.hasOwnVote);
}

function countVotes(s: CoreState): void {
  if (!hasVoteQuorum(s)) {
    return;
  }
  if (s.role === Role.preCandidate) {
    becomeCandidate(s);
  } else {
    becomeLeader(s);
  }
}

function hasVoteQuorum(s: CoreState): boolean {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).hasGranted ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

export function askPeers(s: CoreState, kind: VoteRequest["kind"], term: number): void {
  s.askedVotesMs = s.nowMs;
  for (const peer of s.peers) {
    if ((peer.isOldVoter || peer.isNextVoter) && peer.witness === null) {
      askPeer(s, peer.id, kind, term);
    }
  }
}

export function askPeer(s: CoreState, to: NodeId, kind: VoteRequest["kind"], term: number): void {
  const { lastIndex, lastTerm } = s.log;
  s.out.send({ kind, from: s.id, to, term, lastIndex, lastTerm, isSuccessor: s.isSuccessor });
}
