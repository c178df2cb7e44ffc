import type { EntryBatch } from "../entry/entry-batch.ts";

/** The id of a node, from 1 to 2^32-1. 0 means no node. */
export type NodeId = number;

/** The kinds of `Message`. */
export const MessageKind = {
  preVote: 1,
  preVoteReply: 2,
  vote: 3,
  voteReply: 4,
  append: 5,
  appendReply: 6,
  heartbeat: 7,
  heartbeatReply: 8,
  timeoutNow: 9,
  readIndex: 10,
  readIndexReply: 11,
  snapshotChunk: 12,
  snapshotReply: 13,
} as const;
export type MessageKind = (typeof MessageKind)[keyof typeof MessageKind];

/** Requests a vote in `term`. A pre-vote requests it for a term that the sender has not entered yet. */
export interface VoteRequest {
  readonly kind: typeof MessageKind.preVote | typeof MessageKind.vote;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The election term. A pre-vote carries the sender's term + 1. */
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The leader requested this election, so voters may grant their vote while it is alive. */
  readonly isSuccessor: boolean;
}

/**
 * The response to a vote request. A granted pre-vote carries the request's term. A rejected one
 * carries the voter's term, so that an outdated candidate learns it.
 */
export interface VoteReply {
  readonly kind: typeof MessageKind.preVoteReply | typeof MessageKind.voteReply;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly granted: boolean;
  /** On rejection: index of a committed configuration that excludes the candidate. Otherwise 0. */
  readonly removedAtIndex: number;
  /** Trailing field. The sender's wall clock; 0 = unknown. */
  readonly wallMs?: number;
  /** Trailing field. The highest feature level that the sender supports; 0 = none or unknown. */
  readonly level?: number | undefined;
}

/** Replicates the entries after (prevIndex, prevTerm). With empty `batches` it is a probe. */
export interface Append {
  readonly kind: typeof MessageKind.append;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly prevIndex: number;
  readonly prevTerm: number;
  /** Consecutive from `prevIndex + 1`, terms ascending. */
  readonly batches: readonly EntryBatch[];
  /** Commit index of the leader; the follower caps it at the last entry this message verifies. */
  readonly commitIndex: number;
  /** The leader's monotonic clock at send time. The reply echoes it to renew the lease. */
  readonly sentAtMs: number;
  /** The newest read token at send time. The reply echoes it to confirm reads. */
  readonly readToken: number;
  /**
   * Trailing fields. Echoes a reading of the receiver's monotonic clock from its run `clockRun`. The leader has
   * confirmed its leadership since then, so the commit index covers everything committed by that time. 0 = unknown.
   */
  readonly clockMs?: number;
  readonly clockRun?: number;
  /** Trailing field. Term of the entry at `commitIndex`; 0 = unknown. */
  readonly commitTerm?: number;
}

export interface AppendReply {
  readonly kind: typeof MessageKind.appendReply;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly accepted: boolean;
  /**
   * If accepted: the last index that the append verified, which is durable on the sender. If
   * rejected: the `prevIndex` that did not match.
   */
  readonly index: number;
  /** If rejected: the index that the leader should probe next, see `conflictHint`. Otherwise 0. */
  readonly hintIndex: number;
  /** If rejected: the follower's term at `hintIndex`. Otherwise 0. */
  readonly hintTerm: number;
  readonly sentAtMs: number;
  readonly readToken: number;
  /** Trailing fields. The sender's monotonic clock and the id of its run; 0 = unknown. */
  readonly clockMs?: number;
  readonly clockRun?: number;
  /**
   * Trailing field. How long after receiving the request the sender will not vote or campaign; -1 =
   * no promise, 0 = unknown.
   */
  readonly promiseMs?: number;
  /** Trailing field, set by the host. A consumer on the sender is waiting for committed entries. */
  readonly isCommitAwaited?: boolean;
}

export interface Heartbeat {
  readonly kind: typeof MessageKind.heartbeat;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  /** min(leader's commit index, what the leader knows the follower to match). */
  readonly commitIndex: number;
  /**
   * The leader's commit index, which may be beyond the follower's log. It only measures staleness and commits nothing.
   */
  readonly leaderCommitIndex: number;
  readonly sentAtMs: number;
  readonly readToken: number;
  /** Trailing fields. See `Append.clockMs`. */
  readonly clockMs?: number;
  readonly clockRun?: number;
  /** Trailing field. The leader serves no lease reads, so voters are released from their promises. */
  readonly isLeaseless?: boolean;
  /** Trailing field. Term of the entry at `leaderCommitIndex`; 0 = unknown. */
  readonly commitTerm?: number;
  /** Trailing field, set by the host. The `deletedBeforeIndex` of the leader's state machine; 0 = unknown. */
  readonly retainedIndex?: number;
}

export interface HeartbeatReply {
  readonly kind: typeof MessageKind.heartbeatReply;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly sentAtMs: number;
  readonly readToken: number;
  /** Trailing field. The sender's wall clock; 0 = unknown. */
  readonly wallMs?: number;
  /** Trailing field, set by the host. The state of the sender's disk space. */
  readonly diskSpace?: DiskSpace;
  /** Trailing field, set by the host. The sender's latency of a durable write, or of its state machine if that is higher; 0 = unknown. */
  readonly diskWriteMs?: number;
  /** Trailing field, set by the host. The `spareBytes` of the sender's state machine, at least 1; 0 = unknown. */
  readonly spareBytes?: number;
  /** Trailing field, set by the host. How long a committed entry waits for the sender's state machine; 0 = it is not slow. */
  readonly applyMs?: number;
  /** Trailing fields. The sender's monotonic clock and the id of its run; 0 = unknown. */
  readonly clockMs?: number;
  readonly clockRun?: number;
  /** Trailing field. The highest feature level that the sender accepts; 0 = none. */
  readonly level?: number;
  /** Trailing field. See `AppendReply.promiseMs`. */
  readonly promiseMs?: number;
}

/**
 * A node's report on its disk. `full`: the disk was recently full or lagging, so the node should not lead, even if
 * space is available again. `low`: the group should leave the remaining space to other groups. `fullAndLow`: both.
 */
export const DiskSpace = { unknown: 0, free: 1, full: 2, low: 3, fullAndLow: 4 } as const;
export type DiskSpace = (typeof DiskSpace)[keyof typeof DiskSpace];

/**
 * A chunk of a snapshot. Every chunk carries the snapshot's full metadata. An empty chunk at offset
 * 0 offers the snapshot, and the reply gives the offset to start from.
 */
export interface SnapshotChunk {
  readonly kind: typeof MessageKind.snapshotChunk;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  /** Snapshots with the same id have the same bytes, regardless of the sender. */
  readonly id: string;
  /** Index, term, chain checksum and timestamp of the last entry that the snapshot covers. */
  readonly index: number;
  readonly indexTerm: number;
  readonly chain: number;
  readonly timestampMs: number;
  /** The CONFIG payload active at `index`, and the index of its entry; empty and 0 for the initial configuration. */
  readonly membership: Buffer;
  readonly membershipIndex: number;
  /** Total size of the snapshot. */
  readonly byteLength: number;
  /** Offset of `bytes` in the snapshot. */
  readonly offset: number;
  /** Protected in transit by a separate CRC. */
  readonly bytes: Buffer;
  /** Trailing field. The group's feature level at `index` or later. */
  readonly level?: number;
}

export const SnapshotStatus = {
  /** All bytes before `offset` were received. */
  taken: 1,
  /** The chunk is out of order. Resume from `offset`. */
  rewind: 2,
  /** Too many snapshot transfers are in progress. Retry later. */
  busy: 3,
  /** Rejected: the term is outdated, or the complete snapshot failed verification. */
  refused: 4,
  /** The sender has everything up to `index`. */
  installed: 5,
  /** Unsolicited: the sender has lost its state and needs a snapshot. */
  wanted: 6,
} as const;
export type SnapshotStatus = (typeof SnapshotStatus)[keyof typeof SnapshotStatus];

export interface SnapshotReply {
  readonly kind: typeof MessageKind.snapshotReply;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly status: SnapshotStatus;
  readonly id: string;
  readonly offset: number;
  /** The sender's commit index. With `wanted`, the lowest snapshot index from which its log can continue. */
  readonly index: number;
}

/** Sent by the leader of `term` to make its successor campaign immediately. */
export interface TimeoutNow {
  readonly kind: typeof MessageKind.timeoutNow;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
}

/** Asks the leader of `term` for the index that the sender must apply before it serves a read. */
export interface ReadIndex {
  readonly kind: typeof MessageKind.readIndex;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  /** Identifies the sender's run, because tokens start over after a restart. */
  readonly run: number;
  /** An increasing number chosen by the sender. */
  readonly token: number;
}

export interface ReadIndexReply {
  readonly kind: typeof MessageKind.readIndexReply;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  readonly run: number;
  readonly token: number;
  /** -1 = not confirmed: the sender is not the leader of `term`. */
  readonly index: number;
}

/** A Raft message between two members of a group. */
export type Message =
  | VoteRequest
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | SnapshotChunk
  | SnapshotReply
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply;
