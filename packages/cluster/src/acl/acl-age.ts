// Hot path while authentication is on: `isRecent`, per request.
import type { RaftGroup, ReadWaiter } from "@dt/raft";

/** A replica of the ACL is used for this long after it was last known to be complete. It is longer than an election. */
export const MAX_AGE_MS = 5000;

/** Tracks when this node's replica of the ACL last had every committed change. */
export class AclAge {
  readonly #group: Pick<RaftGroup, "read" | "freshness">;
  #completeMs = -Infinity;
  /** The start of the read in flight, or null. */
  #askedMs: number | null = null;
  readonly #waiter: ReadWaiter = {
    ready: () => {
      this.#completeMs = Math.max(this.#completeMs, this.#askedMs ?? -Infinity);
      this.#askedMs = null;
    },
    // The replica keeps ageing, and the next request asks again.
    fail: () => (this.#askedMs = null),
  };

  constructor(group: Pick<RaftGroup, "read" | "freshness">) {
    this.#group = group;
  }

  /** Whether the replica has caught up since the node started. Until then, it may be as old as the last snapshot. */
  get hasCaughtUp(): boolean {
    return this.#completeMs > -Infinity || this.isRecent;
  }

  /** Whether the replica is at most `MAX_AGE_MS` old. */
  get isRecent(): boolean {
    const nowMs = performance.now();
    if (nowMs - this.#completeMs > MAX_AGE_MS / 2) {
      this.#update(nowMs);
    }
    return nowMs - this.#completeMs <= MAX_AGE_MS;
  }

  #update(nowMs: number): void {
    this.#completeMs = Math.max(this.#completeMs, nowMs - this.#group.freshness().ageMs);
    // Heartbeats that are rare, or that come from an earlier version, prove too little.
    if (nowMs - this.#completeMs > MAX_AGE_MS / 2 && this.#askedMs === null) {
      this.#askedMs = nowMs;
      this.#group.read(this.#waiter, true);
    }
  }
}
