import type { Clock, TimerHandle } from "./clock.ts";
import { FiberError } from "../fiber-error.ts";
import { RingQueue } from "../scheduler/ring-queue.ts";
import { Timer, TimerHeap } from "./timer-heap.ts";

/** Options for a `VirtualClock`. */
export interface VirtualClockOptions {
  /** The initial value of `wallMs`, in ms since the epoch. Default: 2020-01-01T00:00:00Z. */
  readonly wallStartMs?: number;
  /**
   * Maximum callbacks at one instant before the clock throws DT_FIBER_CLOCK_LIVELOCK. A
   * value below 1 throws DT_FIBER_OPTIONS. Default 10,000,000.
   */
  readonly maxCallbacksPerInstant?: number;
}

/** The default values of `VirtualClockOptions`. */
export const VIRTUAL_CLOCK_DEFAULTS = {
  wallStartMs: 1_577_836_800_000,
  maxCallbacksPerInstant: 10_000_000,
} as const;

/** Validates the options and applies defaults. Throws DT_FIBER_OPTIONS listing every problem. */
function resolveVirtualClockOptions(options: VirtualClockOptions): Required<VirtualClockOptions> {
  const {
    wallStartMs = VIRTUAL_CLOCK_DEFAULTS.wallStartMs,
    maxCallbacksPerInstant = VIRTUAL_CLOCK_DEFAULTS.maxCallbacksPerInstant,
  } = options;
  const problems: string[] = [];
  if (!Number.isFinite(wallStartMs)) {
    problems.push(`wallStartMs must be a finite number, got ${wallStartMs}`);
  }
  if (!(maxCallbacksPerInstant >= 1)) {
    problems.push(`maxCallbacksPerInstant must be at least 1, got ${maxCallbacksPerInstant}`);
  }
  if (problems.length > 0) {
    throw new FiberError({ code: "DT_FIBER_OPTIONS", problems });
  }
  return { wallStartMs, maxCallbacksPerInstant };
}

/**
 * A clock that is advanced manually. Deferred calls run in order. Timers fire by deadline, then in the order they were
 * set. As in Node, all timers of one instant fire before the calls that they defer. An error in a callback propagates
 * from `advance`, `runUntilIdle` or `runUntil`; the next call continues with the following callback.
 */
export class VirtualClock implements Clock {
  readonly #timers = new TimerHeap();
  readonly #deferred = new RingQueue<() => void>();
  readonly #wallStartMs: number;
  readonly #maxCallbacksPerInstant: number;
  #nowMs = 0;
  #isRunning = false;
  #callbackCount = 0;

  constructor(options: VirtualClockOptions = {}) {
    const resolved = resolveVirtualClockOptions(options);
    this.#wallStartMs = resolved.wallStartMs;
    this.#maxCallbacksPerInstant = resolved.maxCallbacksPerInstant;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return Math.floor(this.#wallStartMs + this.#nowMs);
  }

  setTimer(atMs: number, fn: () => void): TimerHandle {
    return this.#timers.add(atMs, fn);
  }

  clearTimer(handle: TimerHandle): void {
    if (handle instanceof Timer) {
      this.#timers.remove(handle);
    }
  }

  defer(fn: () => void): void {
    this.#deferred.push(fn);
  }

  /** Timers that have neither fired nor been cleared. */
  get pendingTimerCount(): number {
    return this.#timers.size;
  }

  /** Deferred calls that have not run yet. */
  get pendingDeferCount(): number {
    return this.#deferred.size;
  }

  /** The deadline of the earliest timer, or null if there is none. */
  get nextTimerMs(): number | null {
    return this.#timers.peek()?.atMs ?? null;
  }

  /** Runs deferred calls and due timers until none is left. Does not advance time. */
  runUntilIdle(): void {
    this.#enter("runUntilIdle");
    try {
      this.#settle();
    } finally {
      this.#isRunning = false;
    }
  }

  /** Advances time by `ms` and fires each timer at its deadline. */
  advance(ms: number): void {
    if (!(ms >= 0 && ms < Infinity)) {
      throw new FiberError({
        code: "DT_FIBER_ARGUMENT",
        argument: "ms",
        problem: `must be a finite number of at least 0, got ${ms}`,
      });
    }
    this.#enter("advance");
    const untilMs = this.#nowMs + ms;
    try {
      this.#settle();
      while (this.#stepTo(untilMs)) {
        this.#settle();
      }
      this.#nowMs = untilMs;
    } finally {
      this.#isRunning = false;
    }
  }

  /**
   * Advances from timer to timer until `condition` is true, checking it whenever nothing is left to
   * run. Returns false if `maxMs` elapses or no timer is left first.
   */
  runUntil(condition: () => boolean, maxMs: number): boolean {
    if (Number.isNaN(maxMs)) {
      const problem = "must be a number, got NaN";
      throw new FiberError({ code: "DT_FIBER_ARGUMENT", argument: "maxMs", problem });
    }
    this.#enter("runUntil");
    const untilMs = this.#nowMs + maxMs;
    try {
      this.#settle();
      while (!condition()) {
        if (!this.#stepTo(untilMs)) {
          return false;
        }
        this.#settle();
      }
      return true;
    } finally {
      this.#isRunning = false;
    }
  }

  #enter(method: string): void {
    if (this.#isRunning) {
      throw new FiberError({ code: "DT_FIBER_CLOCK_REENTRY", method });
    }
    this.#isRunning = true;
    this.#callbackCount = 0;
  }

  /** Advances to the next timer. Returns false if none is due by `untilMs`. */
  #stepTo(untilMs: number): boolean {
    const next = this.#timers.peek();
    if (next === undefined || next.atMs > untilMs) {
      return false;
    }
    this.#nowMs = next.atMs;
    this.#callbackCount = 0;
    return true;
  }

  #settle(): void {
    for (;;) {
      const due = this.#timers.popDue(this.#nowMs);
      const fn = due === undefined ? this.#deferred.shift() : due.fn;
      if (fn === undefined) {
        return;
      }
      this.#callbackCount += 1;
      if (this.#callbackCount > this.#maxCallbacksPerInstant) {
        throw new FiberError({
          code: "DT_FIBER_CLOCK_LIVELOCK",
          callbackCount: this.#callbackCount,
        });
      }
      fn();
    }
  }
}
