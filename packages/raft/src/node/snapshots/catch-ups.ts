import type { NodeId } from "../../core/message.ts";

interface CatchUp {
  /** The last index that the follower has, from the snapshot or from its log. */
  index: number;
  /** The leader's last index when the follower installed the snapshot; Infinity until then. */
  goalIndex: number;
  movedMs: number;
}

/**
 * Tracks followers that receive a snapshot and then the entries after it. Those entries must be retained:
 * compacting them for a newer snapshot could make the follower need one snapshot after another indefinitely.
 */
export class CatchUps {
  readonly #followers = new Map<NodeId, CatchUp>();
  readonly #timeoutMs: number;

  /** Entries are no longer retained for a follower that makes no progress for `timeoutMs`. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Starts tracking a follower that is being sent the snapshot at `index`. */
  begin(id: NodeId, index: number): void {
    this.#followers.set(id, { index, goalIndex: Infinity, movedMs: 0 });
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
      if (isLost || follower.index >= follower.goalIndex) {
        this.#followers.delete(id);
      } else {
        first = Math.min(first, follower.index + 1);
      }
    }
    return first;
  }
}
