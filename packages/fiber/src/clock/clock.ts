/**
 * The source of time and scheduling for fibers, and the package's only external dependency.
 * `NodeClock` uses real time. `VirtualClock` is advanced manually, for tests.
 */
export interface Clock {
  /** Monotonic time in fractional milliseconds. Only differences are meaningful. */
  nowMs(): number;
  /** Milliseconds since the epoch, an integer. May jump; never used for timeouts. */
  wallMs(): number;
  /** Calls `fn` once when `nowMs()` reaches `atMs`, never synchronously. */
  setTimer(atMs: number, fn: () => void): TimerHandle;
  /** No effect on a timer that has fired or was cleared. */
  clearTimer(handle: TimerHandle): void;
  /** Calls `fn` soon after the current code returns. Deferred functions run in order. */
  defer(fn: () => void): void;
}

/** A pending timer. Valid only with the clock that created it. */
export interface TimerHandle {
  readonly atMs: number;
}
