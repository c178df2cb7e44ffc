import type { EntryBatch } from "../entry/entry-batch.ts";
import type { CoreState } from "./core-state.ts";
import { invariant } from "./invariant.ts";
import { Role } from "./output.ts";
import type { Peer } from "./replication/progress.ts";

/** Asserts the invariants of one node's state. They hold between any two steps. */
export function assertCoreInvariants(s: CoreState): void {
  s.log.assertInvariants();
  s.writes.assertInvariants(s.log.lastIndex);
  invariant(s.appliedIndex <= s.commitIndex, "only committed entries are applied");
  invariant(s.commitIndex <= s.log.lastIndex, "the commit index does not exceed the last index");
  invariant(s.log.lastTerm <= s.term, "no entry has a term above the current term");
  // After a start or a restore, unapplied entries may be missing from memory. They are read from the log.
  invariant(
    s.log.tailFirstIndex <= s.writes.durableIndex + 1 || s.log.tailFirstIndex === s.log.firstIndex,
    "entries that are not durable are in memory",
  );
  invariant(
    s.acks.held().length <= s.writes.pendingCount + 1,
    "at most one ack waits for each write",
  );
  invariant(
    s.role === Role.follower || s.role === Role.leader || s.isVoter || s.isVoterUntilCommit,
    "only voters campaign",
  );
  invariant(s.configs.active.index <= s.log.lastIndex, "the active configuration is in the log");
  invariant(
    (s.role === Role.leader) === (s.leaderId === s.id),
    "only a leader has itself as leaderId",
  );
  if (s.role === Role.candidate || s.role === Role.leader) {
    invariant(s.vote === s.id, "a candidate or leader has voted for itself");
  }
  invariant(
    s.askedReads.count === 0 || (s.leaderId !== 0 && s.leaderId !== s.id),
    "only a follower with a known leader forwards reads",
  );
  if (s.role === Role.leader) {
    assertLeading(s);
  } else {
    invariant(s.reads.count === 0, "only a leader confirms reads");
    invariant(s.transferTo === 0, "only a leader transfers leadership");
    invariant(s.leaseUntilMs === 0, "only a leader holds a lease");
  }
}

function assertLeading(s: CoreState): void {
  invariant(s.log.lastTerm === s.term, "a leader's log ends in its term");
  invariant(
    s.log.termAt(s.termStartIndex) === s.term || s.termStartIndex < s.log.firstIndex,
    "a leader starts its term with an entry",
  );
  invariant(s.writes.truncateFrom === 0, "a leader never truncates its log");
  for (const peer of s.peers) {
    peer.assertInvariants(s.log.lastIndex, s.options.windowAppends);
  }
  for (let i = 1; i < s.reads.count; i++) {
    invariant(
      (s.reads.tokens[i - 1] as number) < (s.reads.tokens[i] as number),
      "read tokens ascend",
    );
  }
}

/** Serializes every field that affects future behavior, in a fixed order. */
export function digestCore(s: CoreState): string {
  const parts: (number | string | boolean)[] = [];
  parts.push(s.id, s.nowMs, s.wallMs, s.lastTickMs, s.randomState, s.electionTimeoutMs);
  parts.push(s.electionDeadlineMs, s.heardLeaderMs, s.isStallExcused, s.recoveryWaitUntilMs ?? -1);
  parts.push(s.isLeaderDown, JSON.stringify(s.failover), JSON.stringify(s.logEnds));
  parts.push(s.term, s.vote, s.role, s.leaderId, s.commitIndex, s.appliedIndex, s.applyMs);
  parts.push(s.postponedUntilMs, s.firstReplayableIndex, s.wantedSnapshotIndex);
  parts.push(s.askedVotesMs, s.grantTo, s.hasOwnVote, s.termStartIndex, s.heartbeatDueMs);
  parts.push(
    s.heartbeatSentMs,
    s.isHeartbeatWanted,
    s.isAppendWanted,
    s.leaseUntilMs,
    s.reportedCommitIndex,
  );
  parts.push(s.suspendedMs, s.clockOffsetMs, s.coveredMs, s.isClockHeard, s.isLeaderLeaseless);
  parts.push(s.isConfigurationSettled, s.transferTo, s.transferDeadlineMs, s.isTimeoutNowSent);
  parts.push(s.heardCommitIndex, s.heardCommitTerm, s.heardEntryTerm);
  parts.push(s.isLeaseGivenUp, s.isSuccessor, s.removedAtIndex, s.leaderCommitIndex, s.freshMs);
  digestLog(s, parts);
  digestConfigs(s, parts);
  const { writes, acks, reads } = s;
  parts.push("writes", writes.issuedSequence, writes.durableSequence, writes.hardStateSequence);
  parts.push(writes.issuedIndex, writes.durableIndex, writes.truncateFrom);
  parts.push("at", ...writes.earlierIndexes);
  parts.push(writes.base?.index ?? 0, writes.base?.chain ?? 0, writes.baseCommitIndex);
  parts.push("asked", s.askedReads.sentMs, ...s.askedReads.tokens, "at", ...s.askedReads.sinceMs);
  parts.push("acks", acks.to);
  for (const { sequence, index, sentAtMs, readToken } of acks.held()) {
    parts.push(sequence, index, sentAtMs, readToken);
  }
  parts.push("reads", reads.newestToken, ...reads.tokens, "at", ...reads.indexes);
  parts.push("asked", reads.askedToken, reads.askedMs, reads.isAllAsked, reads.confirmedToken);
  parts.push("of", ...reads.requests, "by", ...reads.askers, "in", ...reads.runs);
  for (const peer of s.peers) {
    digestPeer(peer, parts);
  }
  digestOutbox(s, parts);
  return parts.join(" ");
}

function digestLog(s: CoreState, parts: (number | string | boolean)[]): void {
  const { log } = s;
  parts.push("level", s.levels.level);
  parts.push(
    "log",
    log.firstIndex,
    log.lastIndex,
    log.lastChain,
    log.tailFirstIndex,
    log.headIndex,
  );
  for (let i = 0; i < log.runs.firsts.length; i++) {
    parts.push(log.runs.firsts[i] as number, log.runs.terms[i] as number);
  }
  parts.push("tail");
  for (let at = log.head; at < log.tail.length; at++) {
    const batch = log.tail[at] as EntryBatch;
    parts.push(batch.lastIndex, batch.chain);
  }
}

/** The log's chain checksum covers configuration entries, but the initial configuration has no entry. */
function digestConfigs(s: CoreState, parts: (number | string | boolean)[]): void {
  for (const { index, term, voters, observers } of s.configs.list) {
    parts.push("config", index, term, ...voters, "observers", ...observers);
  }
}

function digestPeer(peer: Peer, parts: (number | string | boolean)[]): void {
  parts.push("peer", peer.id, peer.isOldVoter, peer.isNextVoter, peer.hasGranted);
  parts.push(peer.hasRejected, ...(peer.witness?.values() ?? []));
  parts.push(peer.state, peer.matchIndex, peer.nextIndex);
  parts.push(peer.isCommitAwaited ? peer.sentCommitIndex : -1);
  parts.push(peer.isProbeSent, peer.isProbeBare, peer.isProbeWanted, peer.entriesSentMs);
  parts.push(peer.isReplyDue, peer.logReadIndex, peer.isLogReadHeld);
  parts.push(
    peer.promiseMs,
    peer.freedMs,
    peer.ackedSentAtMs,
    peer.ackedReadToken,
    peer.heardMs,
    peer.sinceMs,
  );
  parts.push(
    peer.applyMs,
    peer.maxLevel,
    peer.voteLevel,
    peer.askedReadToken,
    peer.responseMs,
    ...peer.clocks.values(),
    "inflight",
    ...peer.inflight.values(),
  );
}

function digestOutbox(s: CoreState, parts: (number | string | boolean)[]): void {
  const { out } = s;
  if (out.isEmpty) {
    return;
  }
  parts.push("out", out.hasRoleChange, out.hasLostLeadership, out.hasConfigurationChange);
  parts.push(JSON.stringify(out.messages, describeBatch), JSON.stringify(out.logReads));
  parts.push(JSON.stringify(out.snapshotWork), JSON.stringify(out.witnessCalls));
  parts.push(JSON.stringify(out.answers));
  parts.push(JSON.stringify(out.readGrants), JSON.stringify(out.readDrops));
  parts.push(JSON.stringify(out.proposeDrops, describeBatch));
}

/** Omits the bytes of a batch, because its chain checksum identifies them. */
function describeBatch(key: string, value: unknown): unknown {
  return key === "bytes" ? 0 : value;
}
