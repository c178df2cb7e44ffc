import { definedFields } from "@dt/codec/internal";
import { RaftError } from "../errors.ts";
import {
  fineTick,
  resolveGroupOptions,
  type GroupOptions,
  type ResolvedGroupOptions,
} from "./group-options.ts";
import type { MemoryLimits } from "./node-memory.ts";

/**
 * A group's options, which can change at runtime. All components share one object and read it on each use.
 *
 * New heartbeat and election timings must reach all members before they are enforced, or a member would
 * expect heartbeats or responses that are not due yet. For one old election timeout, the group therefore
 * uses the shorter heartbeat interval and the longer timeouts of the old and new settings.
 */
export class LiveOptions {
  /** The effective options. The object is mutated in place. */
  readonly current: ResolvedGroupOptions;
  /** The most recently requested options. */
  wanted: ResolvedGroupOptions;
  /** When `wanted` takes full effect; Infinity if it already has. */
  #settlesAtMs = Infinity;

  constructor(options: ResolvedGroupOptions) {
    this.current = { ...options, tickMs: fineTick(options) };
    this.wanted = options;
  }

  /** Merges and validates a change without applying it. Throws DT_RAFT_OPTIONS listing every problem. */
  resolve(change: GroupOptions): ResolvedGroupOptions {
    const next = resolveGroupOptions({ ...this.wanted, ...definedFields(change) });
    const { electionTimeoutMinMs: before, leaseReads } = this.wanted;
    if (next.electionTimeoutMinMs !== before && (leaseReads || next.leaseReads)) {
      // A voter that restarts with a shorter timeout could break a lease that it granted earlier.
      const problem = `electionTimeoutMinMs: cannot change from ${before} while leaseReads is true`;
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
    }
    return next;
  }

  /** Applies options returned by `resolve`. */
  change(next: ResolvedGroupOptions, nowMs: number): void {
    const { current } = this;
    const { heartbeatMs, tickMs, electionTimeoutMinMs, electionTimeoutMaxMs } = current;
    this.wanted = next;
    this.#settlesAtMs = nowMs + electionTimeoutMaxMs;
    Object.assign(current, next, {
      heartbeatMs: Math.min(heartbeatMs, next.heartbeatMs),
      tickMs: Math.min(tickMs, fineTick(next)),
      electionTimeoutMinMs: Math.max(electionTimeoutMinMs, next.electionTimeoutMinMs),
      electionTimeoutMaxMs: Math.max(electionTimeoutMaxMs, next.electionTimeoutMaxMs),
    });
  }

  /** Sets the group's current memory limits, which never exceed the configured ones. */
  limit({ tailBytes, windowBytes }: MemoryLimits): void {
    const { current } = this;
    if (tailBytes !== current.tailBytes || windowBytes !== current.windowBytes) {
      Object.assign(current, { tailBytes, windowBytes });
    }
  }

  /** Whether the requested options are in full effect. */
  get isSettled(): boolean {
    return this.#settlesAtMs === Infinity;
  }

  onTick(nowMs: number): void {
    if (nowMs >= this.#settlesAtMs) {
      this.#settlesAtMs = Infinity;
      Object.assign(this.current, this.wanted, { tickMs: fineTick(this.wanted) });
    }
  }
}
