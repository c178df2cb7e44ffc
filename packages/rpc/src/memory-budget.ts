import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

/** What a reservation of the memory budget is for. */
export type MemoryUse = "requests" | "responses" | "decompression" | "history" | "watches";

/** Reservations up to this size may use the last part of the budget, so large requests cannot starve ordinary ones. */
const SMALL_BYTES = 256 * 1024;
const LARGE_SHARE = 7 / 8;
/** History is kept for long, so it gets only a part of the budget. */
const HISTORY_SHARE = 3 / 8;

interface Waiter {
  readonly use: MemoryUse;
  readonly bytes: number;
  readonly onReserved: () => void;
}

/**
 * Bounds the memory that the clients of a process can make it hold. Code reserves bytes before it allocates them, and
 * releases the same number afterwards. Raft traffic does not count.
 */
export class MemoryBudget {
  /** The size of the budget. By default a quarter of the container's or machine's memory, and at most half the heap. */
  limitBytes: number;
  readonly #used = { requests: 0, responses: 0, decompression: 0, history: 0, watches: 0 };
  readonly #waiters = new Set<Waiter>();
  #usedBytes = 0;
  #exhaustedCount = 0;

  constructor(limitBytes: number = defaultLimitBytes()) {
    this.limitBytes = limitBytes;
  }

  /** The reserved bytes for each use. */
  get used(): Readonly<Record<MemoryUse, number>> {
    return this.#used;
  }

  /** How many reservations were rejected or had to wait. */
  get exhaustedCount(): number {
    return this.#exhaustedCount;
  }

  /** The most that all histories together should hold. @internal */
  get historyLimitBytes(): number {
    return Math.floor(this.limitBytes * HISTORY_SHARE);
  }

  /** Reserves the bytes if they fit. A large reservation does not overtake waiting ones. @internal */
  tryReserve(use: MemoryUse, bytes: number): boolean {
    if (!this.#fits(bytes) || (bytes > SMALL_BYTES && this.#waiters.size > 0)) {
      this.#exhaustedCount += 1;
      return false;
    }
    this.charge(use, bytes);
    return true;
  }

  /**
   * After `tryReserve` has failed, reserves the bytes as soon as they fit and calls `onReserved`, never synchronously.
   * Returns a function that cancels the wait. The caller owns the bytes only once `onReserved` has been called.
   * @internal
   */
  wait(use: MemoryUse, bytes: number, onReserved: () => void): () => void {
    const waiter = { use, bytes, onReserved };
    this.#waiters.add(waiter);
    this.#wakeSoon();
    return () => {
      if (this.#waiters.delete(waiter)) {
        this.#wakeSoon();
      }
    };
  }

  /** Counts memory that is already allocated, even beyond the limit. @internal */
  charge(use: MemoryUse, bytes: number): void {
    this.#used[use] += bytes;
    this.#usedBytes += bytes;
  }

  /** @internal */
  release(use: MemoryUse, bytes: number): void {
    this.charge(use, -bytes);
    this.#wakeSoon();
  }

  #fits(bytes: number): boolean {
    const limit = bytes > SMALL_BYTES ? this.limitBytes * LARGE_SHARE : this.limitBytes;
    // A request that is larger than a small budget runs when little else does, instead of never.
    const isIdle = this.#usedBytes - this.#used.history <= this.limitBytes * (1 - LARGE_SHARE);
    return this.#usedBytes + bytes <= limit || isIdle;
  }

  #isWakeDue = false;

  #wakeSoon(): void {
    if (this.#waiters.size > 0 && !this.#isWakeDue) {
      this.#isWakeDue = true;
      setImmediate(() => this.#wake());
    }
  }

  #wake(): void {
    this.#isWakeDue = false;
    let isLargeWaiting = false;
    for (const waiter of this.#waiters) {
      const isLarge = waiter.bytes > SMALL_BYTES;
      if (this.#fits(waiter.bytes) && !(isLarge && isLargeWaiting)) {
        this.#waiters.delete(waiter);
        this.charge(waiter.use, waiter.bytes);
        waiter.onReserved();
      } else {
        isLargeWaiting ||= isLarge;
      }
    }
  }
}

/** The memory that this process may use: the limit of its container, or else the machine's memory. */
function availableMemoryBytes(): number {
  return Math.min(process.constrainedMemory() || Infinity, totalmem());
}

function defaultLimitBytes(): number {
  return Math.floor(Math.min(availableMemoryBytes() / 4, getHeapStatistics().heap_size_limit / 2));
}

/** The budget of this process. All its servers and ports share it, because they share one heap. */
export const memoryBudget: MemoryBudget = new MemoryBudget();
