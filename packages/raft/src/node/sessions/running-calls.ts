// Hot path: per session call of an application's handler. Bench: apps/bench service.
import type { SessionCallId } from "../../entry/session-prefix.ts";
import { RaftError } from "../../errors.ts";
import type { SessionCall } from "./session-call.ts";
import type { SessionTable } from "./session-table.ts";

/** Other writes wait this long for a retry's own write. The retry may be waiting for them, so they are then rejected. */
const RETRY_HOLD_MS = 1000;
/** After this time, the node gives up leadership. The retry can then write nothing, and the group continues. */
const RETRY_STUCK_MS = 10_000;
const MIN_SWEEP_SIZE = 256;

/** What the leader does with its pending writes. */
type WriteDecision = "propose" | "hold" | "reject";

/**
 * The session calls whose handlers are running on this node. A call's entry is recognized by its async context, which a
 * handler's queue can lose or share. Any write may therefore belong to any call that has no entry yet:
 *
 * - If the call is a first attempt, the leader logs a mark before the write. A retry that finds only the mark fails.
 * - If it is a retry, the write might repeat it. The leader proposes nothing until the retry has its own entry or a response.
 */
export class RunningCalls {
  readonly #table: SessionTable;
  /** The latest attempt of each call, by session and sequence. */
  readonly #attempts = new Map<string, SessionCall>();
  #sweepSize = MIN_SWEEP_SIZE;
  /** The attempts that may need a mark, or may stop other writes. */
  readonly #open = new Set<SessionCall>();
  /** The number of writes that the group has accepted. */
  writeCount = 0;

  constructor(table: SessionTable) {
    this.#table = table;
  }

  get hasOpenCalls(): boolean {
    return this.#open.size > 0;
  }

  /** Registers an attempt, or returns why its handler must not run. */
  begin(call: SessionCall, appliedIndex: number): RaftError | null {
    const key = keyOf(call.id);
    const earlier = this.#attempts.get(key);
    if (earlier !== undefined && earlier.id.secret === call.id.secret) {
      if (earlier.isUnsafe && earlier.isRetry) {
        // Another attempt would stop the group's writes again.
        return new RaftError({ code: "DT_RAFT_RETRY_UNSAFE" });
      } else if (earlier.hasEntry) {
        call.isRetry = true;
      } else if (earlier.isRunning || earlier.markIndex > appliedIndex) {
        return new RaftError({ code: "DT_RAFT_NOT_READY" });
      } else if (earlier.isUnsafe) {
        return new RaftError({ code: "DT_RAFT_RETRY_UNSAFE" });
      }
    }
    if (!call.isRetry && this.#table.isMarked(call.id)) {
      return new RaftError({ code: "DT_RAFT_RETRY_UNSAFE" });
    }
    if (this.#attempts.size >= this.#sweepSize) {
      this.#sweep(appliedIndex);
    }
    // A result is discarded once the client has given up, so it is noted now.
    call.isRetry ||= this.#table.resultOf(call.id) !== null;
    call.writesBefore = this.writeCount;
    this.#attempts.set(key, call);
    return null;
  }

  /** Watches a call that has no entry: its handler has yielded, or its entry has failed. */
  watch(call: SessionCall): void {
    if (call.isWithoutEntry) {
      this.#open.add(call);
    }
  }

  /** `isCaughtUp` tells whether the session table has all entries of earlier terms. */
  decide(isCaughtUp: boolean, nowMs: number): WriteDecision {
    let decision: WriteDecision = "propose";
    for (const call of this.#open) {
      if (!call.isWithoutEntry) {
        this.#open.delete(call);
      } else if (this.#mayOwnWrite(call)) {
        if (!isCaughtUp) {
          return "hold";
        }
        if (this.#isRetry(call)) {
          call.heldSinceMs ??= nowMs;
          if (nowMs - call.heldSinceMs >= RETRY_HOLD_MS) {
            call.isUnsafe = true;
            decision = "reject";
          } else if (decision === "propose") {
            decision = "hold";
          }
        }
      }
    }
    return decision;
  }

  /** Whether a retry that neither writes nor responds keeps this node from accepting writes. */
  hasStuckRetry(nowMs: number): boolean {
    for (const { heldSinceMs, isWithoutEntry } of this.#open) {
      if (isWithoutEntry && heldSinceMs !== null && nowMs - heldSinceMs >= RETRY_STUCK_MS) {
        return true;
      }
    }
    return false;
  }

  /** Call it after the decision "propose". Returns the calls whose marks must precede the pending writes. */
  takeUnmarked(): SessionCall[] {
    const unmarked: SessionCall[] = [];
    for (const call of this.#open) {
      if (this.#mayOwnWrite(call)) {
        this.#open.delete(call);
        if (call.markIndex === 0) {
          unmarked.push(call);
        }
      }
      call.writesBefore = this.writeCount;
    }
    return unmarked;
  }

  /** A call that waits for its own read is not waiting for a write. Without this exception, reads could not be retried. */
  #mayOwnWrite(call: SessionCall): boolean {
    return call.writesBefore < this.writeCount && call.pendingReads === 0;
  }

  #isRetry(call: SessionCall): boolean {
    call.isRetry ||=
      this.#table.resultOf(call.id) !== null ||
      // Another attempt has ended the call meanwhile, and its result is discarded.
      this.#table.isAnswered(call.id) ||
      (call.markIndex === 0 && this.#table.isMarked(call.id));
    return call.isRetry;
  }

  #sweep(appliedIndex: number): void {
    for (const [key, call] of this.#attempts) {
      const isInFlight = (call.hasEntry && !call.isApplied) || call.markIndex > appliedIndex;
      if (!call.isRunning && !isInFlight) {
        this.#attempts.delete(key);
        this.#open.delete(call);
      }
    }
    this.#sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * this.#attempts.size);
  }
}

function keyOf({ session, sequence }: SessionCallId): string {
  return `${session}/${sequence}`;
}
