import type { NodeId } from "../../core/message.ts";

/** After a failed transfer, the next attempt may start this many timeouts later. */
const RETRY_TIMEOUTS = 10;

interface CatchUp {
  /** The last index that the follower has, from the snapshot or from its log. */
  index: number;
  /** The leader's last index when the follower installed the snapshot; Infinity until then. */
  goalIndex: number;
  movedMs: number;
  /** Failed transfers of this snapshot. */
  failures: number;
  /** The deadline for the next attempt after a failure; Infinity otherwise. */
  retryByMs: number;
}

/**
 * Tracks followers that receive a snapshot and then the entries after it. Those entries must be retained:
 * compacting them for a newer snapshot could make the follower need one snapshot after another indefinitely.
 */
export class CatchUps {
  readonly #followers = new Map<NodeId, CatchUp>();
  readonly #timeoutMs: number;
  readonly #retries: number;

  /** Entries are no longer retained for a follower that makes no progress for `timeoutMs`, or after `retries` further attempts. */
  constructor(timeoutMs: number, retries = 0) {
    this.#retries = retries;
    this.#timeoutMs = timeoutMs;
  }

  /** Starts tracking a follower that is being sent the snapshot at `index`. */
  begin(id: NodeId, index: number): void {
    const before = this.#followers.get(id);
    const failures = before?.index === index ? before.failures : 0;
    this.#followers.set(id, {
      index,
      goalIndex: Infinity,
      movedMs: 0,
      failures,
      retryByMs: Infinity,
    });
  }

  /** The transfer failed. */
  fail(id: NodeId, nowMs: number): void {
    const follower = this.#followers.get(id);
    if (follower !== undefined && follower.failures++ < this.#retries) {
      follower.retryByMs = nowMs + RETRY_TIMEOUTS * this.#timeoutMs;
    } else {
      this.end(id);
    }
  }

  /** The follower has installed the snapshot, and the log ends at `lastIndex`. */
  follow(id: NodeId, lastIndex: number, nowMs: number): void {
    const follower = this.#followers.get(id);
    if (follower !== undefined) {
      follower.goalIndex = lastIndex;
      follower.movedMs = nowMs;
    }
  }

  end(id: NodeId): void {
    this.#followers.delete(id);
  }

  clear(): void {
    this.#followers.clear();
  }

  /** Returns the first index that any follower still needs, or Infinity. */
  firstNeeded(matchOf: (id: NodeId) => number, nowMs: number): number {
    let first = Infinity;
    for (const [id, follower] of this.#followers) {
      const matchIndex = matchOf(id);
      if (matchIndex > follower.index) {
        follower.index = matchIndex;
        follower.movedMs = nowMs;
      }
      const isFollowing = follower.goalIndex < Infinity;
      const isLost = isFollowing && nowMs - follower.movedMs > this.#timeoutMs;
      if (isLost || nowMs > follower.retryByMs || follower.index >= follower.goalIndex) {
        this.#followers.delete(id);
      } else {
        first = Math.min(first, follower.index + 1);
      }
    }
    return first;
  }
}
