/** The kinds of measurement reported to a `PerfCallback`. */
export const PerfKind = {
  /** One dispatcher turn. The count is the number of runnables resumed. */
  turn: 1,
  /** One runnable, from its resumption to its next wait. The count is 1. */
  resume: 2,
  /** An event at the start of a turn. The value is the number of ready runnables. */
  readyCount: 3,
} as const;
export type PerfKind = (typeof PerfKind)[keyof typeof PerfKind];

/**
 * Observes a dispatcher. The methods run inside the dispatch loop, so they must be fast, must not throw
 * and must not use fibers. Start and end calls are nested: a turn encloses its resumes.
 */
export interface PerfCallback {
  onEvent(kind: PerfKind, value: number): void;
  onStart(kind: PerfKind): void;
  onEnd(kind: PerfKind, count: number): void;
}
