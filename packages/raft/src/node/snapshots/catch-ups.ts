import type { NodeId } from "../../core/message.ts";

interface CatchUp {
  /** The follower has the entries up to it, by the snapshot or by itself. */
  index: number;
  /** Where the log ended when the follower had its snapshot; Infinity until then. */
  goalIndex: number;
  movedMs: number;
}

/**
 * Followers that are sent a snapshot, and then the entries behind it. Newer snapshots may be there by then: were the log cut at
 * these, a follower would need one after the other, forever.
 */
export class CatchUps {
  readonly #followers = new Map<NodeId, CatchUp>();
  readonly #timeoutMs: number;

  /** Nothing is kept for a follower that has got nothing for `timeoutMs`. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** The snapshot at `index` is on its way to a follower. */
  begin(id: NodeId, index: number): void {
    this.#followers.set(id, { index, goalIndex: Infinity, movedMs: 0 });
  }

  /** The follower has it, and the log ends at `lastIndex`. */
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

  /** The first entry that one of them still needs; Infinity when there is none. */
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
