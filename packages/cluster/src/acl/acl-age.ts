// Hot path while authentication is on: `isRecent`, per request.
import type { RaftGroup, ReadWaiter } from "@dt/raft";

/** A replica of the ACL is used for this long after it was last known to be complete. It is longer than an election. */
export const MAX_AGE_MS = 5000;
/** The voters are asked if the leader has not responded for this long, and at most this often. */
const VOTERS_MS = 250;

/** Tracks when this node's replica of the ACL last had every committed change. */
export class AclAge {
  readonly #group: Pick<RaftGroup, "read" | "freshness">;
  readonly #askVoters: () => Promise<boolean>;
  #completeMs = -Infinity;
  /** When the voters may be asked. Infinity while they are being asked. */
  #votersMs = -Infinity;
  #hasReadFailed = false;
  /** The start of the read in flight, or null. */
  #askedMs: number | null = null;
  readonly #waiter: ReadWaiter = {
    ready: () => {
      this.#completeMs = Math.max(this.#completeMs, this.#askedMs ?? -Infinity);
      this.#askedMs = null;
      this.#hasReadFailed = false;
    },
    // The replica keeps ageing, and the next request asks again.
    fail: () => {
      this.#askedMs = null;
      this.#hasReadFailed = true;
    },
  };

  /** `askVoters` is `confirmAcl`. */
  constructor(group: Pick<RaftGroup, "read" | "freshness">, askVoters: () => Promise<boolean>) {
    this.#askVoters = askVoters;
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
    // Rare heartbeats prove too little.
    if (nowMs - this.#completeMs <= MAX_AGE_MS / 2) {
      return;
    }
    if (this.#askedMs === null) {
      this.#askedMs = nowMs;
      this.#group.read(this.#waiter, true);
    }
    const isLeaderSilent = this.#hasReadFailed || nowMs - (this.#askedMs ?? nowMs) > VOTERS_MS;
    if (isLeaderSilent && nowMs >= this.#votersMs) {
      void this.#confirmWithVoters(nowMs);
    }
  }

  async #confirmWithVoters(startMs: number): Promise<void> {
    this.#votersMs = Infinity;
    if (await this.#askVoters()) {
      this.#completeMs = Math.max(this.#completeMs, startMs);
    }
    this.#votersMs = startMs + VOTERS_MS;
  }
}
