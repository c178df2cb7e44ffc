import type { ConfigEntry } from "../membership/membership.ts";
import type { NodeId } from "../message.ts";

export type { ConfigEntry } from "../membership/membership.ts";

/** Consecutive entries of one term, from `firstIndex` to the start of the next run or the end of the log. */
export interface TermRun {
  readonly firstIndex: number;
  readonly term: number;
}

/** The entry just before the first one that a log stores. All fields are 0 for a log that starts at index 1. */
export interface LogBase {
  readonly index: number;
  readonly term: number;
  /** The entry's chain checksum, which covers the whole log up to it. */
  readonly chain: number;
}

export const LOG_START: LogBase = Object.freeze({ index: 0, term: 0, chain: 0 });

/**
 * A range of corrupt entries that may have been acknowledged. The chain checksums at both ends are
 * known, so only the original entries can fill it.
 */
export interface DamagedRange {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Term and chain checksum of the entry before `firstIndex`. */
  readonly prevTerm: number;
  readonly prevChain: number;
  /** Chain checksum of the entry at `lastIndex`. */
  readonly chain: number;
  /** Location and description of the corruption, for diagnostics. */
  readonly file: string;
  readonly offset: number;
  readonly reason: string;
  /** The I/O error, if a part of the file is unreadable. @internal */
  readonly cause?: unknown;
}

/**
 * The highest commit index that this node received from a leader, and that leader's term. Both are 0 if there is none.
 */
export interface HeardCommit {
  readonly index: number;
  readonly term: number;
  /** The highest term of an entry that a leader reported as committed. Default 0: unknown. */
  readonly entryTerm?: number;
  /**
   * The last entry of this node's log that it knew to be committed. With `servesStaleReads`, a restarted node applies up to it without a leader.
   * Index 0 withdraws the previous value.
   */
  readonly own?: { readonly index: number; readonly term: number };
}

/** The default incarnation of a group. */
export const FIRST_INCARNATION = 1;

/** The last entry of a log that was deleted. */
export interface RemovedEnd {
  readonly index: number;
  readonly term: number;
}

/** The state of a log after it has been opened. */
export interface LogState {
  readonly hardState: HardState;
  /** Index of the first stored entry; 1 if the log was never compacted. */
  readonly firstIndex: number;
  /** Index of the last entry; `firstIndex - 1` for an empty log. */
  readonly lastIndex: number;
  /** Chain checksum of the entry at `lastIndex`; `prevChain` for an empty log. */
  readonly lastChain: number;
  /** The terms of `firstIndex..lastIndex`, ascending by index and term. */
  readonly termRuns: readonly TermRun[];
  /**
   * Index (always `firstIndex - 1`), term and chain checksum of the entry before the first; 0 if
   * the log was never compacted.
   */
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly prevChain: number;
  /** The CONFIG entries of `firstIndex..lastIndex`, ascending. */
  readonly configs: readonly ConfigEntry[];
  /**
   * Corrupt ranges in ascending order; absent or empty for an intact log. Until `RaftLog.repair` has
   * filled them, the log is read-only and the node must not vote or acknowledge entries.
   */
  readonly damaged?: readonly DamagedRange[];
  /** Absent if the log may lose committed entries or does not store the leader's commit index. */
  readonly heardCommit?: HeardCommit;
  /**
   * The last entry of this group's previously deleted log. Entries up to it may have been committed
   * with this node's acknowledgement, so the node keeps voting as if it had them. Absent if no log
   * was deleted, or if the log may lose committed entries.
   */
  readonly removedEnd?: RemovedEnd;
}

/** Returns the more up-to-date of two log ends. A log must reach it to contain the committed entries of both. */
export function laterEnd(a: RemovedEnd, b: RemovedEnd): RemovedEnd {
  return endsBefore(a, b) ? b : a;
}

/** Whether a log that ends at `a` is less up to date than one that ends at `b` (Raft paper, section 5.4.1). */
export function endsBefore(a: RemovedEnd, b: RemovedEnd): boolean {
  return a.term < b.term || (a.term === b.term && a.index < b.index);
}

/** The state that a node must persist before it acts on it. */
export interface HardState {
  readonly term: number;
  /** The candidate that got this node's vote in `term`; 0 = none. */
  readonly vote: NodeId;
  /** A lower bound of the commit index. It is only a hint and never needs a sync. */
  readonly commitIndex: number;
}

/**
 * Identifies a write by the term in which it was issued and an increasing sequence number. Acks are released by
 * this id rather than by (index, term), because an entry can be overwritten and later restored.
 */
export interface IoId {
  readonly term: number;
  readonly sequence: number;
}
