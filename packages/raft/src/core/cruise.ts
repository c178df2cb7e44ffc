import type { EntryBatch } from "../entry/entry-batch.ts";
import type { CoreState } from "./core-state.ts";
import { commitTo } from "./following.ts";
import { hearCommit } from "./heard-commit.ts";
import { invariant } from "./invariant.ts";
import type { NodeId } from "./message.ts";
import { Role } from "./output.ts";
import { type Peer, ProgressState } from "./progress.ts";
import { isReadable } from "./readable.ts";
import { hearLeader } from "./sleep.ts";

/** From this level on no member, and no program that opens its data, is of the first release. */
const CRUISE_LEVEL = 1;

/** What happened while a group cruised: its host did what the core would have done, and says so afterwards. */
export interface CruiseReport {
  /** They follow the log, in the present term, and are all for the state machine or its sessions. */
  readonly batches: readonly EntryBatch[];
  readonly commitIndex: number;
  /** When the host saw last that time passes. */
  readonly tickedMs: number;
  /** Follower: when the leader was heard last. */
  readonly heardMs: number;
  /** Leader: the stamp of the last entry. */
  readonly stampMs: number;
  /** Leader: the members that have acknowledged entries. */
  readonly acks: readonly CruiseAck[];
}

export interface CruiseAck {
  readonly id: NodeId;
  /** It has everything up to here, durably. */
  readonly index: number;
  /** It followed this leader at that time or later. */
  readonly heardMs: number;
}

/** Leader: it does nothing but append and commit, with members that all keep up and wait for nothing. */
export function isSteadyLeader(s: CoreState): boolean {
  const isPlain = s.isVoter && s.isConfigurationSettled && s.transferTo === 0 && !s.hasWitness;
  return (
    isReadable(s) &&
    isPlain &&
    s.levels.level >= CRUISE_LEVEL &&
    s.reads.count === 0 &&
    s.peers.length > 0 &&
    s.peers.every((peer) => isFed(peer) && s.nowMs - peer.heardMs < s.options.electionTimeoutMinMs)
  );
}

/** Leader: nothing that a member has answered ends a cruise. */
export function areAllFed(s: CoreState): boolean {
  return s.peers.every(isFed);
}

/** Follower: it does nothing but take the entries of this leader, in a term that is on its disk. */
export function isSteadyFollower(s: CoreState, leaderId: NodeId, term: number): boolean {
  return (
    s.role === Role.follower &&
    s.leaderId === leaderId &&
    s.term === term &&
    s.log.lastTerm === term &&
    s.writes.isHardStateDurable &&
    s.levels.level >= CRUISE_LEVEL &&
    s.askedReads.count === 0 &&
    !s.isStateMissing
  );
}

export function onCruised(s: CoreState, report: CruiseReport): void {
  for (const batch of report.batches) {
    invariant(batch.term === s.term, "a cruise lies within one term");
    s.log.append(batch);
  }
  commitTo(s, Math.min(report.commitIndex, s.log.lastIndex));
  s.lastTickMs = Math.max(s.lastTickMs, report.tickedMs);
  if (s.role === Role.leader) {
    hearAcks(s, report);
  } else {
    s.leaderCommitIndex = Math.max(s.leaderCommitIndex, report.commitIndex);
    hearCommit(s, report.commitIndex, s.term);
    hearLeader(s, report.heardMs, 0);
  }
}

/** What is not acknowledged counts as never sent. */
function hearAcks(s: CoreState, { acks, batches, stampMs }: CruiseReport): void {
  if (batches.length > 0) {
    s.logClock.startAfter(stampMs, s.nowMs);
    s.isAppendWanted = true;
  }
  for (const { id, index, heardMs } of acks) {
    const peer = s.peer(id);
    // One that has started anew since is asked what it has.
    if (peer?.state === ProgressState.replicate && index > peer.matchIndex) {
      peer.matchIndex = index;
      peer.nextIndex = Math.max(peer.nextIndex, index + 1);
      peer.inflight.freeTo(index);
      peer.heardMs = Math.max(peer.heardMs, heardMs);
    }
  }
}

function isFed(peer: Peer): boolean {
  return peer.state === ProgressState.replicate && !peer.isCommitAwaited;
}
