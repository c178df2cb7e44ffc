// A member samples the latency of the state machine twice a second, and reports it in heartbeat replies. The reported disk
// latency includes it. The core uses the latency only to decide who leads:
//
// The state machine:
// - Is slow on a follower: The follower delays its campaign by four times the latency, up to `electionTimeoutMaxMs`.
// - Has stalled on a follower: The follower is not chosen as a successor.
// - Is slow on the leader: A transfer waits for it for half an election timeout, and then continues with entries unapplied.
import { STALLED_MS } from "../../core/election/succession.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { Logger } from "../logger.ts";
import type { MachineTasks } from "../store/machine-tasks.ts";

/** A shorter wait for a backlog is normal under load. */
const MIN_BACKLOG_MS = 1000;
/** A restore or a replay may take long, so a backlog causes a warning only after this time. */
const WARN_BACKLOG_MS = 60_000;

export interface ApplyLatencyParts {
  readonly groupId: number;
  readonly core: RaftCore;
  /** Null for a synchronous state machine. */
  readonly tasks: MachineTasks | null;
  readonly logger: Logger;
}

/**
 * Measures how long a committed entry waits for the state machine: for a call, a backlog or a restore. It is sampled by the
 * group's maintenance, so applying entries costs nothing extra.
 */
export class ApplyLatency {
  readonly #parts: ApplyLatencyParts;
  /** A commit index that is not applied yet, and when it was first seen. */
  #awaitedIndex = 0;
  #awaitedSinceMs = 0;
  /** How long that index and the one before it were seen waiting. */
  #waitedMs = 0;
  #earlierWaitedMs = 0;
  #hasWarned = false;
  /** The latency at the last sample. 0 if unknown. */
  ms = 0;

  constructor(parts: ApplyLatencyParts) {
    this.#parts = parts;
  }

  sample(nowMs: number): void {
    const { groupId, logger, tasks } = this.#parts;
    const callMs = tasks?.latencyMs(nowMs) ?? 0;
    const backlogMs = this.#backlogMs(nowMs);
    this.ms = Math.max(callMs, backlogMs < MIN_BACKLOG_MS ? 0 : backlogMs);
    if (!this.#hasWarned && (callMs >= STALLED_MS || backlogMs >= WARN_BACKLOG_MS)) {
      this.#hasWarned = true;
      const fields = { groupId, call: tasks?.running ?? "", waitedMs: Math.round(this.ms) };
      logger.warn(fields, "the state machine or its store has stalled");
    } else if (this.#hasWarned && this.ms < MIN_BACKLOG_MS) {
      this.#hasWarned = false;
      logger.info({ groupId }, "the state machine has caught up");
    }
  }

  /** Entries that this node commits as leader do not count. They queue up under overload, and would do so on any leader. */
  #backlogMs(nowMs: number): number {
    const { appliedIndex, commitIndex, role } = this.#parts.core;
    if (appliedIndex < this.#awaitedIndex) {
      this.#waitedMs = nowMs - this.#awaitedSinceMs;
    } else {
      const isBehind = appliedIndex < commitIndex && role !== Role.leader;
      this.#earlierWaitedMs = isBehind ? this.#waitedMs : 0;
      this.#waitedMs = 0;
      this.#awaitedIndex = isBehind ? commitIndex : 0;
      this.#awaitedSinceMs = nowMs;
    }
    return Math.max(this.#waitedMs, this.#earlierWaitedMs);
  }
}
