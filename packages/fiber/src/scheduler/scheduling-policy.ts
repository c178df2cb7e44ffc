/** A unit of scheduling: a ready fiber, or the queued tasks of a group. */
export interface Runnable {
  readonly name: string;
  /** Identifies the group. Runnables of the same group share this object. */
  readonly group: object;
  /** 0 high, 1 normal, 2 low. */
  readonly priority: number;
  run(): void;
}

/**
 * The run queue of one dispatcher, which decides what runs next. `pop` must return each pushed
 * runnable exactly once. A policy must be deterministic, or simulations cannot be reproduced.
 */
export interface SchedulingPolicy {
  readonly size: number;
  push(runnable: Runnable): void;
  /** Returns the next runnable, or null if the queue is empty. */
  pop(): Runnable | null;
}
