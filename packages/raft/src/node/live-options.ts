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
 * The options of a group, changed while it runs: every part of the group holds the one object and reads it when it needs
 * it.
 *
 * A change of heartbeats and election timeouts has to reach the members before it may count against them: the leader
 * must not miss answers to heartbeats that it has not sent yet, nor followers a heartbeat that is not due yet. So of old
 * and new, the shorter heartbeat and the longer timeouts are used for as long as an election may take by the old ones.
 */
export class LiveOptions {
  /** Its fields change, the object does not. */
  readonly current: ResolvedGroupOptions;
  /** What was asked for last. */
  wanted: ResolvedGroupOptions;
  /** When it is used in full; Infinity = it is. */
  #settlesAtMs = Infinity;

  constructor(options: ResolvedGroupOptions) {
    this.current = { ...options, tickMs: fineTick(options) };
    this.wanted = options;
  }

  /** Throws DT_RAFT_OPTIONS with every problem, and then nothing has changed. Options that are left out stay. */
  resolve(change: GroupOptions): ResolvedGroupOptions {
    const next = resolveGroupOptions({ ...this.wanted, ...definedFields(change) });
    const { electionTimeoutMinMs: before, leaseReads } = this.wanted;
    if (next.electionTimeoutMinMs !== before && (leaseReads || next.leaseReads)) {
      // A voter that starts again with a shorter one keeps no promise that it gave before.
      const problem = `electionTimeoutMinMs: cannot change from ${before} while leaseReads is true`;
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
    }
    return next;
  }

  /** Takes over what `resolve` gave. */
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

  /** How much memory the group may use for the time being: never more than was asked for. */
  limit({ tailBytes, windowBytes }: MemoryLimits): void {
    const { current } = this;
    if (tailBytes !== current.tailBytes || windowBytes !== current.windowBytes) {
      Object.assign(current, { tailBytes, windowBytes });
    }
  }

  /** What was asked for last is in force. */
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
