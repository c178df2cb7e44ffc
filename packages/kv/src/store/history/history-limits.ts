/**
 * The retention limits of the history. It keeps the last `revisions` revisions or those of the last `ageMs`, whichever
 * is more, but never more than `bytes`. The limits are replicated, so all replicas discard the same changes.
 */
export interface HistoryLimits {
  readonly revisions: number;
  readonly ageMs: number;
  /** The memory limit on each replica. While all limits have their defaults, a node with little memory keeps less. */
  readonly bytes: number;
}

export const DEFAULT_LIMITS: HistoryLimits = Object.freeze({
  revisions: 10_000,
  ageMs: 5 * 60_000,
  bytes: 64 << 20,
});

/** The overhead charged for each change, in addition to its previous record. */
export const CHANGE_BYTES = 64;
/** Links between changes can span 2^30 changes. This limit holds at most half as many. */
export const MAX_HISTORY_BYTES: number = 2 ** 29 * CHANGE_BYTES;

export function hasDefaultLimits({ revisions, ageMs, bytes }: HistoryLimits): boolean {
  return (
    revisions === DEFAULT_LIMITS.revisions &&
    ageMs === DEFAULT_LIMITS.ageMs &&
    bytes === DEFAULT_LIMITS.bytes
  );
}
