// An operation that may discard acknowledged entries starts a new history of its group. It does so by raising the stored term
// far beyond all earlier ones. That is always safe in Raft, survives a crash, and reaches whichever member leads next. The log
// then records the start as a gap between the terms of two consecutive entries.

/** The least number of terms that a new history skips. It exceeds what the lost members can have reached without the survivors. */
export const FORCED_TERMS = 1000;

/** The entry at which a state machine is told about a new history. */
export interface HistoryStart {
  readonly index: number;
  readonly term: number;
  readonly timestampMs: number;
  readonly level: number;
  /** A history that started below `NEW_HISTORY_LEVEL` is reported again, at the entry that raises the level. */
  readonly isLate: boolean;
}

/** Elections alone do not reach this term. */
const MIN_TERM = 2 ** 24;
/** A wrong clock must leave room below 2^31, because Kafka's leader epoch is the term. */
const MAX_CLOCK_TERM = 2 ** 31 - 2 ** 27;
/** The start of 2025. */
const EPOCH_MS = 1_735_689_600_000;

/**
 * Returns the first term of a history that starts at `wallMs` from a replica in `term`. It follows the clock, so that it also
 * exceeds the terms of histories that the replica has never seen.
 */
export function historyTerm(term: number, wallMs: number): number {
  const seconds = Math.floor((wallMs - EPOCH_MS) / 1000);
  return Math.max(term + FORCED_TERMS, MIN_TERM, Math.min(seconds, MAX_CLOCK_TERM));
}

/** Whether an entry of `term` that follows one of `previousTerm` is the first of a new history. */
export function startsHistory(previousTerm: number, term: number): boolean {
  return term >= MIN_TERM && term - previousTerm >= FORCED_TERMS;
}

/** Stops a replica that has committed an entry which a new history has discarded. It can continue only without its data. */
export class DiscardedEntryError extends Error {
  constructor(index: number) {
    super(`this replica has committed entry ${index}, which a recovery has discarded`);
  }
}
