/**
 * What a history keeps: the last `revisions`, and those of the last `ageMs`, whichever is more, but never over `bytes`. They are
 * part of the state: all replicas have the same, and forget the same.
 */
export interface HistoryLimits {
  readonly revisions: number;
  readonly ageMs: number;
  /** In memory, at every replica. */
  readonly bytes: number;
}

export const DEFAULT_LIMITS: HistoryLimits = Object.freeze({
  revisions: 10_000,
  ageMs: 5 * 60_000,
  bytes: 64 << 20,
});

/** What a change counts besides the record before it. */
export const CHANGE_BYTES = 64;
/** Links between changes reach over 2^30 of them; so many bytes hold half as many. */
export const MAX_HISTORY_BYTES: number = 2 ** 29 * CHANGE_BYTES;

export function hasDefaultLimits({ revisions, ageMs, bytes }: HistoryLimits): boolean {
  return (
    revisions === DEFAULT_LIMITS.revisions &&
    ageMs === DEFAULT_LIMITS.ageMs &&
    bytes === DEFAULT_LIMITS.bytes
  );
}
