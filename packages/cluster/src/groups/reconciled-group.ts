import { backoffMs } from "@dt/codec/internal";
import type { RaftGroup } from "@dt/raft";
import type { Step, GroupRecord } from "./next-step.ts";

/** The phase of a replica on a node. */
export type GroupPhase = "starting" | "running" | "failed" | "removing" | "left" | "resting";

/** A failed step. It is retried when the entry changes, or after a backoff. */
interface Failure {
  /** The revision of the entry. */
  readonly revision: number;
  readonly error: Error;
  readonly retryAtMs: number;
  readonly count: number;
}

/** The maximum backoff. */
const MAX_PAUSE_MS = 60_000;

/** A failed apply can name the last entry of its batch, and each election adds an entry. */
function kindOf(error: Error): string {
  return "code" in error && error.code === "DT_RAFT_APPLY_FAILED" ? error.code : error.message;
}

/** The state of one group on this node. The group is in the cluster metadata, on disk, or both. */
export class ReconciledGroup {
  readonly groupId: number;
  /** Null while the group has no data on disk. */
  record: GroupRecord | null;
  /** Null while the replica is not running. */
  group: RaftGroup<never> | null = null;
  isLeading = false;
  /** A step is in flight. Only one runs at a time. */
  isBusy = false;
  /** The membership change in progress. `wanted` is the final membership. */
  change: { readonly wanted: readonly number[]; readonly abort: AbortController } | null = null;
  /** Why the replica does not match the cluster metadata. */
  problem: Error | null = null;
  /** Why the voters do not match the cluster metadata yet. */
  changeProblem: Error | null = null;
  /** The number of membership changes that have failed in a row. */
  changeFailures = 0;
  failure: Failure | null = null;
  /** This node has started a membership change, which may take effect even after an abort. Passes never skip such a replica. */
  hasChangedMembers = false;
  /** Outlasts a successful start, because a replica that cannot apply an entry fails again soon after each one. */
  #lastFailure: Failure | null = null;

  constructor(groupId: number, record: GroupRecord | null) {
    this.groupId = groupId;
    this.record = record;
  }

  /** The backoff starts at `retryMs` and doubles with each failure. */
  fail(revision: number, error: Error, retryMs: number): void {
    const nowMs = performance.now();
    const last = this.#lastFailure;
    const hasRecurred =
      last !== null &&
      kindOf(last.error) === kindOf(error) &&
      nowMs < last.retryAtMs + MAX_PAUSE_MS;
    const previous = hasRecurred ? last : this.failure;
    const count = previous?.revision === revision ? previous.count + 1 : 1;
    const pauseMs = backoffMs(count, retryMs, MAX_PAUSE_MS);
    this.failure = { revision, error, count, retryAtMs: nowMs + pauseMs };
    this.#lastFailure = this.failure;
  }

  /** Whether a step failed at this revision and its backoff has not expired. */
  isPausing(revision: number): boolean {
    return this.failure?.revision === revision && performance.now() < this.failure.retryAtMs;
  }

  phase(step: Step["kind"]): GroupPhase {
    if (step === "remove") {
      return "removing";
    }
    if (this.group !== null) {
      return "running";
    }
    if (this.failure !== null) {
      return "failed";
    }
    const idle = step === "rest" ? "resting" : "starting";
    return this.record?.phase === "left" ? "left" : idle;
  }
}
