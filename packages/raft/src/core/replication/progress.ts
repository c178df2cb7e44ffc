import { ClockReadings } from "../read/clock-readings.ts";
import { Inflight } from "./inflight.ts";
import { invariant } from "../invariant.ts";
import type { AppendReply, HeartbeatReply, NodeId } from "../message.ts";
import type { Witness } from "../witness/witness.ts";

/**
 * The leader's replication state for a follower.
 *
 * - `probe`: the match point is unknown or the link is unreliable. One append is sent at a time. An
 *   accepted append leads to `replicate`.
 * - `replicate`: appends are pipelined up to the window. A rejection or an unreachable follower leads to `probe`.
 * - `snapshot`: the required entries were compacted. No appends are sent until the transfer succeeds or fails,
 *   which leads to `probe`. An ack of an index from which the log can continue leads to `replicate`.
 */
export const ProgressState = {
  probe: "probe",
  replicate: "replicate",
  snapshot: "snapshot",
  /** The peer has no log, see `Witness`. */
  witness: "witness",
} as const;
export type ProgressState = (typeof ProgressState)[keyof typeof ProgressState];

/** The public view of a follower's replication progress. */
export interface ProgressView {
  readonly id: NodeId;
  readonly state: ProgressState;
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly inflightAppends: number;
  readonly inflightBytes: number;
}

/** Another member: its vote in the current election round, and its replication progress while this node is leader. */
export class Peer {
  readonly id: NodeId;
  /** Votes in the old half of a joint configuration, or in a non-joint one. */
  isOldVoter = true;
  /** Votes in the new half of a joint configuration. */
  isNextVoter = false;
  /** Granted this round's vote or pre-vote. */
  hasGranted = false;
  /** Rejected this round's vote or pre-vote. */
  hasRejected = false;
  /** Null for a replica. */
  witness: Witness | null = null;
  state: ProgressState = ProgressState.probe;
  /** Its durable log matches the leader's up to this index. matchIndex < nextIndex */
  matchIndex = 0;
  /** It wants each commit notified immediately rather than with the next message. */
  isCommitAwaited = false;
  /** The last commit index sent to it. */
  sentCommitIndex = 0;
  /** The next entry to send. */
  nextIndex = 1;
  /** Probe state: a probe is in flight. The next one is sent after an append or heartbeat reply. */
  isProbeSent = false;
  /** The next probe has no entries, because an unacknowledged probe already carried them. */
  isProbeBare = false;
  /** Replicate state: the follower is alive but has not acknowledged all appends, so send an empty one. */
  isProbeWanted = false;
  /** Replicate state: when entries were last sent to it. */
  entriesSentMs = 0;
  /** Its appends use the heartbeat connection. */
  isUrgent = false;
  /** Its appends stay on the bulk connection until this time. */
  bulkUntilMs = 0;
  /** No heartbeat reply has arrived in the current interval. */
  isReplyDue = true;
  /** First index of the log read that is in flight for it; 0 = none. */
  logReadIndex = 0;
  /** The last log read failed. The next one waits for a heartbeat reply. */
  isLogReadHeld = false;
  /** Send time of the newest message that it acknowledged; -1 = none in this term. */
  ackedSentAtMs = -1;
  /** The duration of its promise from that time, see `AppendReply.promiseMs`. */
  promiseMs = 0;
  /** When it was last sent a heartbeat with `isLeaseless`; -1 = never. */
  freedMs = -1;
  /** The newest read token that it acknowledged. */
  ackedReadToken = 0;
  /** The newest token sent to it in a read round. */
  askedReadToken = 0;
  /** Moving average of its heartbeat response time. The initial value is pessimistic. */
  responseMs = 2;
  clocks: ClockReadings = new ClockReadings();
  /** When its last reply of this term arrived. */
  heardMs = 0;
  /** When it joined or rejoined during this term; -1 = it was a member when the term started. */
  sinceMs = -1;
  /** Its `HeartbeatReply.applyMs`. */
  applyMs = 0;
  /** It reported that it is low on disk space. These three fields belong to low-space.ts. */
  isLow = false;
  /** Counts its reports, up to 2. */
  spaceReports = 0;
  /** It gets no entries. */
  isPaused = false;
  /** The highest feature level that it reported in this term. */
  maxLevel = 0;
  /** The highest level that it reported in a vote response while this node's log was empty; -1 = none. See `initialLevel`. */
  voteLevel = -1;
  /** Its wall clock minus this node's monotonic clock; NaN = not reported. */
  wallOffsetMs: number = NaN;
  inflight: Inflight = new Inflight();

  constructor(id: NodeId) {
    this.id = id;
  }

  /** Resets the progress when leadership starts and the follower's log is unknown. */
  reset(nextIndex: number, nowMs: number): void {
    this.state = ProgressState.probe;
    this.matchIndex = 0;
    this.isCommitAwaited = false;
    this.sentCommitIndex = 0;
    this.nextIndex = nextIndex;
    this.isProbeSent = false;
    this.isProbeBare = false;
    this.isProbeWanted = false;
    this.isReplyDue = true;
    this.logReadIndex = 0;
    this.isLogReadHeld = false;
    this.ackedSentAtMs = -1;
    this.promiseMs = 0;
    this.freedMs = -1;
    this.ackedReadToken = 0;
    this.askedReadToken = 0;
    this.clocks.clear();
    this.heardMs = nowMs;
    this.sinceMs = -1;
    this.applyMs = 0;
    this.isLow = false;
    this.spaceReports = 0;
    this.isPaused = false;
    this.maxLevel = 0;
    this.inflight.clear();
  }

  /**
   * Whether a reply is stale: it responds to a message from before the peer was added, or comes
   * from an earlier run. The peer may have deleted its log since.
   */
  isStaleReply({ sentAtMs, clockRun = 0 }: AppendReply | HeartbeatReply): boolean {
    const isOtherRun = clockRun !== this.clocks.run && clockRun !== 0 && this.clocks.run !== 0;
    const askedMs = sentAtMs < 0 ? this.ackedSentAtMs : sentAtMs;
    return askedMs < this.sinceMs || (isOtherRun && sentAtMs < this.ackedSentAtMs);
  }

  /**
   * Probes a peer that restarted. It may have lost acknowledged entries, for example after a power
   * failure without syncs or a restore from an old copy.
   */
  restarted(): void {
    const nextIndex = this.matchIndex === 0 ? this.nextIndex : this.matchIndex + 1;
    this.matchIndex = 0;
    this.sentCommitIndex = 0;
    this.spaceReports = 0;
    if (this.state !== ProgressState.snapshot) {
      this.becomeProbe(nextIndex);
    }
  }

  becomeProbe(nextIndex: number): void {
    this.state = ProgressState.probe;
    this.nextIndex = nextIndex;
    this.isProbeSent = false;
    this.isProbeBare = false;
    this.isProbeWanted = false;
    this.inflight.clear();
  }

  /** The logs match before `nextIndex`, so appends can be pipelined from there. */
  becomeReplicate(nextIndex: number): void {
    this.state = ProgressState.replicate;
    this.nextIndex = nextIndex;
    this.isProbeSent = false;
    this.isProbeBare = false;
    this.isProbeWanted = false;
  }

  /** The required entries were compacted, so the host sends a snapshot. */
  becomeSnapshot(): void {
    this.state = ProgressState.snapshot;
    this.isProbeSent = false;
    this.isProbeBare = false;
    this.isProbeWanted = false;
    this.logReadIndex = 0;
    this.inflight.clear();
  }

  view(): ProgressView {
    return {
      id: this.id,
      state: this.state,
      matchIndex: this.matchIndex,
      nextIndex: this.nextIndex,
      inflightAppends: this.inflight.count,
      inflightBytes: this.inflight.bytes,
    };
  }

  clone(): Peer {
    const copy = new Peer(this.id);
    copy.isOldVoter = this.isOldVoter;
    copy.isNextVoter = this.isNextVoter;
    copy.hasGranted = this.hasGranted;
    copy.hasRejected = this.hasRejected;
    copy.witness = this.witness === null ? null : this.witness.clone();
    copy.state = this.state;
    copy.matchIndex = this.matchIndex;
    copy.isCommitAwaited = this.isCommitAwaited;
    copy.sentCommitIndex = this.sentCommitIndex;
    copy.nextIndex = this.nextIndex;
    copy.isProbeSent = this.isProbeSent;
    copy.isProbeBare = this.isProbeBare;
    copy.isProbeWanted = this.isProbeWanted;
    copy.entriesSentMs = this.entriesSentMs;
    copy.isUrgent = this.isUrgent;
    copy.bulkUntilMs = this.bulkUntilMs;
    copy.isReplyDue = this.isReplyDue;
    copy.logReadIndex = this.logReadIndex;
    copy.isLogReadHeld = this.isLogReadHeld;
    copy.ackedSentAtMs = this.ackedSentAtMs;
    copy.promiseMs = this.promiseMs;
    copy.freedMs = this.freedMs;
    copy.ackedReadToken = this.ackedReadToken;
    copy.askedReadToken = this.askedReadToken;
    copy.responseMs = this.responseMs;
    copy.clocks = this.clocks.clone();
    copy.heardMs = this.heardMs;
    copy.sinceMs = this.sinceMs;
    copy.applyMs = this.applyMs;
    copy.isLow = this.isLow;
    copy.spaceReports = this.spaceReports;
    copy.isPaused = this.isPaused;
    copy.maxLevel = this.maxLevel;
    copy.voteLevel = this.voteLevel;
    copy.wallOffsetMs = this.wallOffsetMs;
    copy.inflight = this.inflight.clone();
    return copy;
  }

  assertInvariants(lastIndex: number, windowAppends: number): void {
    invariant(this.matchIndex < this.nextIndex, "matchIndex is below nextIndex");
    invariant(this.nextIndex <= lastIndex + 1, "nextIndex does not exceed lastIndex + 1");
    invariant(this.inflight.count <= windowAppends, "in-flight appends fit the window");
    invariant(
      this.state === ProgressState.replicate || this.inflight.count === 0,
      "a probe does not use the window",
    );
    this.inflight.assertInvariants(this.matchIndex, this.nextIndex);
  }
}
