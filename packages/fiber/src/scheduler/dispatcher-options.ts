import { UnpooledBuffers, type BufferPool } from "./buffer-pool.ts";
import type { Clock } from "../clock/clock.ts";
import { FiberError } from "../fiber-error.ts";
import { FifoPolicy } from "./fifo-policy.ts";
import type { PerfCallback } from "./perf-callback.ts";
import type { SchedulingPolicy } from "./scheduling-policy.ts";

/** Options for a `Dispatcher`. */
export interface DispatcherOptions {
  /** The source of time, timers and turns. Required. */
  readonly clock: Clock;
  /** The run queue. Must not be shared with another dispatcher. Default: a new `FifoPolicy`. */
  readonly policy?: SchedulingPolicy;
  /** Observes turns and resumptions. The default, null, has no overhead. */
  readonly perf?: PerfCallback | null;
  /** Scratch buffers for the fibers of all groups. Default: unpooled buffers of 64 KiB. */
  readonly buffers?: BufferPool;
  /**
   * Maximum runnables resumed per turn before yielding to timers and I/O, 1 to 1,000,000. Default
   * 1000. A lower value reduces I/O latency under load; a higher one saves event loop iterations.
   */
  readonly turnBudget?: number;
  /** Used in errors. Default "dispatcher". */
  readonly name?: string;
}

export type ResolvedDispatcherOptions = Readonly<Required<DispatcherOptions>>;

/** The default values of `DispatcherOptions`. A test compares them with the doc comments. @public */
export const DISPATCHER_DEFAULTS = {
  turnBudget: 1000,
  bufferBytes: 64 * 1024,
  name: "dispatcher",
} as const;

const MAX_TURN_BUDGET = 1_000_000;
const KNOWN_KEYS: readonly string[] = ["clock", "policy", "perf", "buffers", "turnBudget", "name"];

/** Validates the options and applies defaults. Throws DT_FIBER_OPTIONS listing every problem. */
export function resolveDispatcherOptions(options: DispatcherOptions): ResolvedDispatcherOptions {
  const problems: string[] = [];
  for (const key of Object.keys(options)) {
    if (!KNOWN_KEYS.includes(key)) {
      problems.push(`${key} is not an option`);
    }
  }
  if (typeof options.clock?.setTimer !== "function") {
    problems.push("clock must be a Clock");
  }
  if (options.buffers !== undefined && typeof options.buffers?.acquire !== "function") {
    problems.push("buffers must be a BufferPool");
  }
  const turnBudget = options.turnBudget ?? DISPATCHER_DEFAULTS.turnBudget;
  if (!Number.isInteger(turnBudget) || turnBudget < 1 || turnBudget > MAX_TURN_BUDGET) {
    problems.push(`turnBudget must be an integer in 1..${MAX_TURN_BUDGET}, got ${turnBudget}`);
  }
  if (problems.length > 0) {
    throw new FiberError({ code: "DT_FIBER_OPTIONS", problems });
  }
  return Object.freeze({
    clock: options.clock,
    policy: options.policy ?? new FifoPolicy(),
    perf: options.perf ?? null,
    buffers: options.buffers ?? new UnpooledBuffers(DISPATCHER_DEFAULTS.bufferBytes),
    turnBudget,
    name: options.name ?? DISPATCHER_DEFAULTS.name,
  });
}
