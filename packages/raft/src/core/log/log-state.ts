import type { ConfigEntry } from "../membership/membership.ts";
import type { NodeId } from "../message.ts";

export type { ConfigEntry } from "../membership/membership.ts";

/** A run of entries of one term: from `firstIndex` to the next run's, or to the log's end. */
export interface TermRun {
  readonly firstIndex: number;
  readonly term: number;
}

/** An entry that a log continues after without holding it. All 0 before the first entry of all. */
export interface LogBase {
  readonly index: number;
  readonly term: number;
  /** Chain of the entry, which stands for the whole log up to it. */
  readonly chain: number;
}

export const LOG_START: LogBase = Object.freeze({ index: 0, term: 0, chain: 0 });

/**
 * Entries of a log that may have been acknowledged and cannot be read. Both ends are known: only the
 * entries that were there follow `prevChain` and lead to `chain`.
 */
export interface DamagedRange {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Term and chain of the entry before `firstIndex`. */
  readonly prevTerm: number;
  readonly prevChain: number;
  /** Chain of the entry at `lastIndex`. */
  readonly chain: number;
  /** Where the damage is, and what it is, for people. */
  readonly file: string;
  readonly offset: number;
  readonly reason: string;
}

/** The highest commit index that a leader told this node, and the term of that leader; 0 for none. */
export interface HeardCommit {
  readonly index: number;
  readonly term: number;
  /** The highest term of an entry that a leader named as committed. Default 0: not known. */
  readonly entryTerm?: number;
}

/** The incarnation of a group that says nothing else, and of every group of a member of the first release. */
export const FIRST_INCARNATION = 1;

/** The last entry of a log that was removed. */
export interface RemovedEnd {
  readonly index: number;
  readonly term: number;
}

/** What a log holds when it has been opened. */
export interface LogState {
  readonly hardState: HardState;
  /** Index of the first entry that is kept; 1 for a log that was never cut at its head. */
  readonly firstIndex: number;
  /** Index of the last entry; `firstIndex - 1` for an empty log. */
  readonly lastIndex: number;
  /** Chain of the entry at `lastIndex`; `prevChain` for an empty log. */
  readonly lastChain: number;
  /** Ascending by index and by term, covers `firstIndex..lastIndex`. */
  readonly termRuns: readonly TermRun[];
  /** The entry before `firstIndex`: always `firstIndex - 1`, with its term and chain; 0 for a log never cut. */
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly prevChain: number;
  /** The CONFIG entries of `firstIndex..lastIndex`, ascending. */
  readonly configs: readonly ConfigEntry[];
  /**
   * Ascending; missing or empty for a log that is whole. A log with any is read only until
   * `RaftLog.repair` has filled them; nobody may vote or acknowledge on its ground before.
   */
  readonly damaged?: readonly DamagedRange[];
  /** Missing for a log that may lose committed entries, or does not keep what was heard. */
  readonly heardCommit?: HeardCommit;
  /**
   * Where the log ended when it was removed here. Entries up to there may be committed by the word of this node: it goes on
   * voting as if it had them. Missing when none was removed, and for a log that may lose committed entries.
   */
  readonly removedEnd?: RemovedEnd;
}

/** The one of two ends that a log has to reach that is to have the committed entries of both. */
export function laterEnd(a: RemovedEnd, b: RemovedEnd): RemovedEnd {
  return endsBefore(a, b) ? b : a;
}

/** Raft paper, section 5.4.1: whether a log that ends at `a` may lack what is committed in one that ends at `b`. */
export function endsBefore(a: RemovedEnd, b: RemovedEnd): boolean {
  return a.term < b.term || (a.term === b.term && a.index < b.index);
}

/** What a node must remember across a crash before it acts on it. */
export interface HardState {
  readonly term: number;
  /** The candidate that got this node's vote in `term`; 0 = none. */
  readonly vote: NodeId;
  /** A lower bound of the commit index, kept as a hint: it never has to be synced. */
  readonly commitIndex: number;
}

/**
 * Names one write: the term in which it was issued and a sequence number that only grows. Acks are
 * released by it, never by (index, term), because a log position can be rewritten and come back.
 */
export interface IoId {
  readonly term: number;
  readonly sequence: number;
}
