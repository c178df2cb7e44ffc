import { advanceCommit } from "../replication/commit.ts";
import type { CoreState } from "../core-state.ts";
import { renewLease } from "../read/lease.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { grantReads } from "../read/reads.ts";
import { becomeFollower } from "../election/role.ts";
import { updateWitnessProgress } from "./witness-progress.ts";
import { yieldElection } from "../election/timing.ts";
import { isLeaving, isSuccessorReady } from "../election/succession.ts";
import { WitnessAim, type Witness } from "./witness.ts";
import {
  FORCED_INDEX,
  type StoreRun,
  type WitnessResponse,
  type WitnessRecord,
} from "./witness-record.ts";

export const NO_RUN: StoreRun = { storeId: "", starts: 0 };

/*
 * A witness votes like any other voter, but its log is only a record in an external store, see `WitnessRecord`.
 * While it follows a leader, it counts as having that leader's durable entries. The leader then commits without the
 * other replicas and without updating the record. Groups without a witness never run this code.
 */

/**
 * (Pre-)candidate: asks the witness last, once the other voters have rejected or been silent for
 * two heartbeats, and only if its vote would win the election. This gives a leader that is
 * partitioned from this node time to acquire the witness first.
 */
export function askWitnesses(s: CoreState): void {
  for (const peer of s.peers) {
    const { witness } = peer;
    if (witness === null || witness.isCalling || witness.hasRejected || peer.hasGranted) {
      continue;
    }
    if ((witness.hasPreVoted || haveOthersResponded(s)) && wouldWin(s)) {
      witness.aim = s.role === Role.preCandidate ? WitnessAim.read : WitnessAim.follow;
      if (!witness.hasPreVoted) {
        // A record cached in an earlier round may reject a log that the current record accepts.
        witness.seen = null;
      }
      proceed(s, peer, witness);
    }
  }
}

/**
 * Leader, on every tick: acquires the witness when the replicas are no quorum, and releases it when they are one again.
 */
export function tickWitnesses(s: CoreState): void {
  for (const peer of s.peers) {
    const { witness } = peer;
    if (witness?.isFollowing === false) {
      // A new witness gets the same grace period as any new member, so a sole replica remains leader in the meantime.
      peer.heardMs = peer.sinceMs;
    }
    if (witness === null || witness.isCalling) {
      continue;
    }
    if (witness.isFollowing) {
      if (isLeaving(s) && isSuccessorReady(s)) {
        release(s, peer, witness);
      } else {
        releaseIfUnneeded(s, peer, witness);
      }
    } else if ((!isLeaving(s) || s.commitIndex < s.log.lastIndex) && isNeeded(s, witness)) {
      if (witness.aim !== WitnessAim.follow) {
        witness.wanted(s.nowMs, s.options.electionTimeoutMaxMs);
      }
      proceed(s, peer, witness);
    } else if (witness.aim !== WitnessAim.nothing) {
      // The record may already say that the witness follows, which would prevent any other replica from taking over.
      release(s, peer, witness);
    }
  }
}

/**
 * Follower, on every tick: completes the release that it owes as a removed leader, unless another
 * leader has emerged. To the store, this looks like a delayed release by the old leader.
 */
export function finishReleases(s: CoreState): void {
  for (const peer of s.peers) {
    const { witness } = peer;
    if (witness?.aim !== WitnessAim.release || witness.isCalling) {
      continue;
    }
    const { releaseTerm: term, releaseIndex, seen } = witness;
    if (Math.max(s.log.lastTerm, seen?.record.term ?? 0) > term) {
      witness.forget();
    } else {
      const record = { ...ownRecord(s, releaseIndex), term };
      (s.out.witnessCalls ??= []).push(witness.call(peer.id, seen === null ? null : record));
    }
  }
}

/** Leader: whether it is acquiring a witness. It waits longer for a quorum in that case. */
export function isTakingWitness(s: CoreState): boolean {
  return s.peers.some((peer) => peer.witness?.aim === WitnessAim.follow);
}

/** Called when leadership starts. A witness that granted its vote follows from the first entry on. */
export function beginWitnessing(s: CoreState): void {
  for (const peer of s.peers) {
    if (peer.witness !== null) {
      const isFollowing = peer.hasGranted;
      const { aim } = peer.witness;
      peer.witness.forget();
      if (isFollowing) {
        peer.witness.follow(s.nowMs);
      } else if (aim === WitnessAim.follow) {
        // Another vote arrived first. The swap may still have succeeded, so the next tick releases the witness.
        peer.witness.aim = aim;
        peer.witness.followingSinceMs = s.nowMs;
      }
      peer.witness.progressMs = s.nowMs;
    }
  }
  updateWitnessProgress(s);
}

/**
 * Only the response to the newest call counts. After an unknown outcome, the record is read again before the next swap.
 */
export function onWitnessResponse(s: CoreState, response: WitnessResponse): void {
  const peer = s.peer(response.witness);
  const witness = peer?.witness ?? null;
  if (peer === null || witness === null) {
    return;
  }
  if (!witness.isCalling || response.number !== witness.callNumber) {
    return;
  }
  witness.isCalling = false;
  witness.seen = response.state;
  if (response.state === null) {
    return;
  }
  if (s.role === Role.follower && witness.aim === WitnessAim.release) {
    // The next tick continues, see `finishReleases`.
    witness.aim = response.isSwapped ? WitnessAim.nothing : WitnessAim.release;
    return;
  }
  if (response.isSwapped) {
    onSwapped(s, peer, witness);
  } else {
    proceed(s, peer, witness);
  }
}

/** Performs the next step of the current operation, based on the last known record. */
function proceed(s: CoreState, peer: Peer, witness: Witness): void {
  const { seen, aim } = witness;
  if (seen === null) {
    (s.out.witnessCalls ??= []).push(witness.call(peer.id, null));
    return;
  }
  const { record } = seen;
  if (record.term > s.term) {
    becomeFollower(s, record.term, 0);
    return;
  }
  if (s.role === Role.leader) {
    const index = aim === WitnessAim.release ? witness.releaseIndex : Infinity;
    (s.out.witnessCalls ??= []).push(witness.call(peer.id, ownRecord(s, index)));
    return;
  }
  const self = s.config.storeRun ?? NO_RUN;
  const hasVotedFor = aim === WitnessAim.follow && record.term === s.term ? record.leader : null;
  const isTaken = hasVotedFor !== null && hasVotedFor.storeId !== self.storeId;
  if (isTaken || !accepts(s, witness, record)) {
    witness.hasRejected = true;
    if (s.role === Role.candidate) {
      yieldElection(s);
    }
  } else if (aim === WitnessAim.read) {
    witness.aim = WitnessAim.nothing;
    peer.hasGranted = true;
  } else {
    (s.out.witnessCalls ??= []).push(witness.call(peer.id, ownRecord(s, Infinity)));
  }
}

/** Whether a witness with this record may vote for this node and its current log. */
export function accepts(s: CoreState, { hasClaimed }: Witness, record: WitnessRecord): boolean {
  const { term, leader, index } = record;
  const { lastTerm, lastIndex } = s.log;
  const { storeId, starts } = s.config.storeRun ?? NO_RUN;
  if (leader?.storeId !== storeId) {
    return lastTerm > term || (lastTerm === term && lastIndex >= index);
  }
  return starts >= leader.starts && (hasClaimed || index === FORCED_INDEX || hasVotedIn(s, term));
}

/**
 * A candidate persists its own vote before it asks the witness. A node restored from an older copy
 * can learn the term from the record, but does not have that vote.
 */
function hasVotedIn({ id, config }: CoreState, term: number): boolean {
  const { hardState } = config.state;
  return hardState.term > term || (hardState.term === term && hardState.vote === id);
}

function onSwapped(s: CoreState, peer: Peer, witness: Witness): void {
  const { aim } = witness;
  witness.aim = WitnessAim.nothing;
  if (s.role !== Role.leader) {
    peer.hasGranted = true;
  } else if (aim === WitnessAim.follow) {
    witness.follow(s.nowMs);
    updateWitnessProgress(s);
    renewLease(s);
    grantReads(s);
    advanceCommit(s);
  }
}

function ownRecord(s: CoreState, index: number): WitnessRecord {
  return { term: s.term, leader: s.config.storeRun ?? NO_RUN, index };
}

/**
 * The leader stops counting the witness before it requests the release. Commits then need the other
 * replicas, and one of them can take over once it has the leader's log up to the release index.
 */
function release(s: CoreState, peer: Peer, witness: Witness): void {
  if (witness.aim !== WitnessAim.release) {
    witness.released(s.nowMs, s.log.lastIndex);
    updateWitnessProgress(s);
    renewLease(s);
  }
  proceed(s, peer, witness);
}

/** A short stall of either node must not restart the whole delay, or a group on busy machines would stay degraded. */
function releaseIfUnneeded(s: CoreState, peer: Peer, witness: Witness): void {
  if (!isUnneeded(s)) {
    witness.unneededSinceMs = -1;
    return;
  }
  if (witness.unneededSinceMs < 0) {
    witness.unneededSinceMs = s.nowMs;
  }
  if (witness.firstUnneededMs < 0) {
    witness.firstUnneededMs = s.nowMs;
  }
  const isStable = s.nowMs - witness.unneededSinceMs >= s.options.electionTimeoutMaxMs;
  if (isStable && s.nowMs - witness.firstUnneededMs >= witness.pauseMs) {
    release(s, peer, witness);
  }
}

function haveOthersResponded(s: CoreState): boolean {
  return (
    s.nowMs - s.askedVotesMs >= 2 * s.options.heartbeatMs ||
    s.peers.every(
      (peer) =>
        peer.witness !== null ||
        peer.hasGranted ||
        peer.hasRejected ||
        !(peer.isOldVoter || peer.isNextVoter),
    )
  );
}

function wouldWin(s: CoreState): boolean {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    const { witness, hasGranted } = peers[i] as Peer;
    scratch[i] = hasGranted || witness?.hasRejected === false ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

/** Whether the responsive, caught-up replicas form a quorum without the witness. */
function isUnneeded(s: CoreState): boolean {
  const { peers, scratch, options, log } = s;
  for (let i = 0; i < peers.length; i++) {
    const { witness, heardMs, matchIndex, isPaused } = peers[i] as Peer;
    const isWell = s.nowMs - heardMs < options.electionTimeoutMinMs || s.nowMs === heardMs;
    const isClose = matchIndex > 0 && matchIndex + options.catchUpEntries >= log.lastIndex;
    scratch[i] = witness === null && isWell && isClose && !isPaused ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

/**
 * Whether the leader has had no quorum contact or no commit progress for an election timeout, and
 * the witness would complete a quorum.
 */
function isNeeded(s: CoreState, witness: Witness): boolean {
  const { peers, scratch, options, writes } = s;
  const limitMs = options.electionTimeoutMinMs;
  if (s.commitIndex > witness.progressIndex || s.commitIndex >= writes.durableIndex) {
    witness.progressIndex = s.commitIndex;
    witness.progressMs = s.nowMs;
  }
  for (let i = 0; i < peers.length; i++) {
    const { witness: other, heardMs } = peers[i] as Peer;
    scratch[i] = other?.isFollowing === false ? -Infinity : heardMs;
  }
  const isSilent = s.nowMs - reachedByQuorum(s, s.nowMs) >= limitMs;
  if (!isSilent && s.nowMs - witness.progressMs < limitMs) {
    return false;
  }
  for (let i = 0; i < peers.length; i++) {
    const { witness: other, heardMs } = peers[i] as Peer;
    scratch[i] = other !== null || s.nowMs - heardMs < limitMs ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}
