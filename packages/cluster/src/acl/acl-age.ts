// Hot path while authentication is on: `isRecent`, per request.
import type { RaftGroup, ReadWaiter } from "@dt/raft";
import type { AclSource } from "./acl-source.ts";

/** A replica of the ACL is used for this long after it was last known to be complete. It is longer than an election. */
export const MAX_AGE_MS = 5000;
/** Other nodes are asked if the leader has not responded for this long, and at most this often. */
const VOTERS_MS = 250;

interface AclAgeParts {
  readonly group: Pick<RaftGroup, "read" | "freshness">;
  readonly source: Pick<AclSource, "copy">;
  /** See `confirmAcl`. */
  readonly askVoters: () => Promise<boolean>;
  /** Gives the source a recent copy if some node has one. Never rejects. */
  readonly fetchCopy: () => Promise<void>;
}

/** Tracks when this node's permissions last had every committed change, and renews them while they are in use. */
export class AclAge {
  readonly #parts: AclAgeParts;
  /** The time of this node's own replica. */
  #completeMs = -Infinity;
  /** When other nodes may be asked. Infinity while they are being asked. */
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

  constructor(parts: AclAgeParts) {
    this.#parts = parts;
  }

  /** Whether the permissions have caught up since the node started. Until then, they may be as old as the last snapshot. */
  get hasCaughtUp(): boolean {
    return this.#completeMs > -Infinity || this.isRecent || this.#parts.source.copy !== null;
  }

  /** Whether the permissions are at most `MAX_AGE_MS` old. */
  get isRecent(): boolean {
    const nowMs = performance.now();
    if (nowMs - this.#completeMs <= MAX_AGE_MS / 2) {
      return true;
    }
    this.#askLeader(nowMs);
    const copyMs = this.#parts.source.copy?.completeMs ?? -Infinity;
    const ageMs = nowMs - Math.max(this.#completeMs, copyMs);
    const isLeaderSilent = this.#hasReadFailed || nowMs - (this.#askedMs ?? nowMs) > VOTERS_MS;
    if (ageMs > MAX_AGE_MS / 2 && isLeaderSilent && nowMs >= this.#votersMs) {
      void this.#askOthers(nowMs);
    }
    return ageMs <= MAX_AGE_MS;
  }

  /** The age of this node's own replica. It asks only the leader, so two outdated nodes do not keep asking each other. */
  replicaAgeMs(): number {
    const nowMs = performance.now();
    this.#askLeader(nowMs);
    return nowMs - this.#completeMs;
  }

  #askLeader(nowMs: number): void {
    const { group } = this.#parts;
    this.#completeMs = Math.max(this.#completeMs, nowMs - group.freshness().ageMs);
    // Rare heartbeats prove too little.
    if (nowMs - this.#completeMs > MAX_AGE_MS / 2 && this.#askedMs === null) {
      this.#askedMs = nowMs;
      group.read(this.#waiter, true);
    }
  }

  async #askOthers(startMs: number): Promise<void> {
    const { source, askVoters, fetchCopy } = this.#parts;
    this.#votersMs = Infinity;
    // A denial waits for the nodes that are unreachable, and a replica that needed a copy will get another denial.
    const copyMs = source.copy?.completeMs ?? -Infinity;
    if (startMs - copyMs > MAX_AGE_MS && (await askVoters())) {
      this.#completeMs = Math.max(this.#completeMs, startMs);
    } else {
      await fetchCopy();
    }
    this.#votersMs = startMs + VOTERS_MS;
  }
}
