import type { CoreOptions } from "../core/options.ts";

/** A group's memory limits for entries cached for followers, and for entries in flight to one follower. */
export type MemoryLimits = Pick<CoreOptions, "tailBytes" | "windowBytes">;

/** A group is busy if it recently wrote more than this, or has more than this in flight to a follower. */
const BUSY_BYTES = 128 << 10;
const RECENT_MS = 1000;
/** The minimum of each limit, however many groups are busy. */
const LEAST_BYTES = 256 << 10;
/** Busy groups share this multiple of one group's configured limit. */
const FULL_TAILS = 4;
const FULL_WINDOWS = 2;

/**
 * The memory budget shared by a node's groups. A few busy groups each get their configured limits.
 * Beyond that, they divide the same total equally.
 */
export class NodeMemory {
  busyGroups = 0;
  readonly #cacheBytes: number;

  /** `cacheBytes` limits the cached entries of all groups further, but not below the limit of one. */
  constructor(cacheBytes: number = Infinity) {
    this.#cacheBytes = cacheBytes;
  }

  /** Returns the current limits for a busy group with the given configured limits. */
  limits({ tailBytes, windowBytes }: MemoryLimits): MemoryLimits {
    const tails = Math.min(FULL_TAILS, Math.max(1, this.#cacheBytes / tailBytes));
    return {
      tailBytes: part(tailBytes, tails / this.busyGroups),
      windowBytes: part(windowBytes, FULL_WINDOWS / this.busyGroups),
    };
  }
}

/** One group's share of the node's memory budget. */
export class GroupMemory {
  readonly #node: NodeMemory;
  #isBusy = false;
  /** The total bytes written as of `#markedMs`. */
  #markedBytes = 0;
  #markedMs = 0;

  constructor(node: NodeMemory) {
    this.#node = node;
  }

  /** Called periodically with the group's total bytes written and the bytes in flight to a follower. */
  note(writtenBytes: number, windowBytes: number, nowMs: number): void {
    const isBusy = Math.max(writtenBytes - this.#markedBytes, windowBytes) > BUSY_BYTES;
    const isOver = nowMs - this.#markedMs >= RECENT_MS;
    if (isOver) {
      this.#markedBytes = writtenBytes;
      this.#markedMs = nowMs;
    }
    if (isBusy || isOver) {
      this.#count(isBusy);
    }
  }

  limits(wanted: MemoryLimits): MemoryLimits {
    return this.#node.limits(wanted);
  }

  /** Called when the group has stopped. */
  release(): void {
    this.#count(false);
  }

  #count(isBusy: boolean): void {
    this.#node.busyGroups += Number(isBusy) - Number(this.#isBusy);
    this.#isBusy = isBusy;
  }
}

function part(wantedBytes: number, share: number): number {
  return Math.min(wantedBytes, Math.max(LEAST_BYTES, Math.floor(wantedBytes * share)));
}
