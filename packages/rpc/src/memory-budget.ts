import { getHeapStatistics } from "node:v8";
import { memoryLimitBytes } from "./memory-limit.ts";

/** What a reservation of the memory budget is for. "rpc" covers admitted RPC requests and their responses. */
export type MemoryUse = "rpc" | "requests" | "responses" | "decompression" | "history" | "watches";

/** Reservations up to this size may use the last part of the budget, so large requests cannot starve ordinary ones. */
export const SMALL_BYTES: number = 256 * 1024;
const LARGE_SHARE = 7 / 8;
/** Watches advance in slices, so they do not queue with large reservations. They leave half of the last part. */
const WATCH_SHARE = 15 / 16;
/** History is kept for long, so it gets only a part of the budget. */
const HISTORY_SHARE = 3 / 8;
/**
 * Requests hold memory while they are forwarded over RPC or wait for decompression. Each of these two uses can therefore
 * always have this part, or the requests would wait for their own memory.
 */
const GUARANTEED_SHARE = 1 / 8;
const PRESSURE_CHECK_MS = 1000;

/** A connection that a slow peer can make hold memory. */
export interface MemoryHolder {
  /** Called every second while the budget is exhausted. The holder closes the connection if its peer has stalled. */
  onPressure(): void;
}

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
  #limitBytes: number;
  readonly #used = { rpc: 0, requests: 0, responses: 0, decompression: 0, history: 0, watches: 0 };
  readonly #waiters = new Set<Waiter>();
  readonly #holders = new Set<MemoryHolder>();
  #usedBytes = 0;
  #exhaustedCount = 0;
  #isWakeDue = false;
  /** Runs only while the budget is exhausted. */
  #pressureTimer: NodeJS.Timeout | null = null;
  #wasExhausted = false;

  constructor(limitBytes: number = defaultLimitBytes()) {
    this.#limitBytes = limitBytes;
  }

  /** The size of the budget. By default an eighth of the container's or machine's memory, and at most half the heap. */
  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Throws a RangeError unless the value is a non-negative number. */
  set limitBytes(bytes: number) {
    if (typeof bytes !== "number" || !(bytes >= 0)) {
      throw new RangeError(`limitBytes must be a non-negative number, not ${String(bytes)}`);
    }
    this.#limitBytes = bytes;
    this.#wakeSoon();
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
    const hasRoom = this.#fits(use, bytes, this.#waiters.size > 0);
    if (hasRoom) {
      this.charge(use, bytes);
    } else {
      this.#onExhausted();
    }
    return hasRoom;
  }

  /** Whether the bytes fit now, for memory that is charged after it is allocated. @internal */
  hasRoom(use: MemoryUse, bytes: number): boolean {
    const hasRoom = this.#fits(use, bytes, false);
    if (!hasRoom) {
      this.#onExhausted();
    }
    return hasRoom;
  }

  /** @internal */
  addHolder(holder: MemoryHolder): void {
    this.#holders.add(holder);
  }

  /** @internal */
  removeHolder(holder: MemoryHolder): void {
    this.#holders.delete(holder);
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
    // Every read and write of a connection gets here, and a computed property needs a lookup.
    if (use === "rpc") {
      this.#used.rpc += bytes;
    } else {
      this.#used[use] += bytes;
    }
    this.#usedBytes += bytes;
  }

  /** @internal */
  release(use: MemoryUse, bytes: number): void {
    this.charge(use, -bytes);
    this.#wakeSoon();
  }

  /** With `hasQueue`, earlier reservations are waiting. */
  #fits(use: MemoryUse, bytes: number, hasQueue: boolean): boolean {
    const limitBytes = this.#limitBytes;
    const isGuaranteed = use === "rpc" || use === "decompression";
    if (isGuaranteed && this.#used[use] <= limitBytes * GUARANTEED_SHARE) {
      return true;
    }
    if (isLarge(use, bytes)) {
      if (hasQueue) {
        return false;
      }
      if (this.#usedBytes + bytes <= limitBytes * LARGE_SHARE) {
        return true;
      }
    } else {
      // One batch may exceed the guaranteed share by far. That must not use up the part for small reservations.
      const usedBytes = this.#usedBytes - this.#used.decompression;
      if (usedBytes + bytes <= limitBytes * (use === "watches" ? WATCH_SHARE : 1)) {
        return true;
      }
    }
    // A request that is larger than a small budget runs when little else does, instead of never.
    const isIdle = this.#usedBytes - this.#used.history <= limitBytes * (1 - LARGE_SHARE);
    return isIdle && use !== "history";
  }

  #onExhausted(): void {
    this.#exhaustedCount += 1;
    this.#wasExhausted = true;
    this.#pressureTimer ??= setInterval(() => this.#checkHolders(), PRESSURE_CHECK_MS).unref();
  }

  #checkHolders(): void {
    const isNearlyFull = this.#usedBytes > this.#limitBytes * LARGE_SHARE;
    if (this.#wasExhausted || this.#waiters.size > 0 || isNearlyFull) {
      this.#wasExhausted = false;
      for (const holder of this.#holders) {
        holder.onPressure();
      }
    } else {
      clearInterval(this.#pressureTimer ?? undefined);
      this.#pressureTimer = null;
    }
  }

  #wakeSoon(): void {
    if (this.#waiters.size > 0 && !this.#isWakeDue) {
      this.#isWakeDue = true;
      setImmediate(() => this.#wake());
    }
  }

  #wake(): void {
    this.#isWakeDue = false;
    let isLargeWaiting = false;
    // A callback may wait again. That waiter is left for the next turn.
    for (const waiter of Array.from(this.#waiters)) {
      if (!this.#waiters.has(waiter)) {
        continue;
      }
      if (this.#fits(waiter.use, waiter.bytes, isLargeWaiting)) {
        this.#waiters.delete(waiter);
        this.charge(waiter.use, waiter.bytes);
        waiter.onReserved();
      } else {
        isLargeWaiting ||= isLarge(waiter.use, waiter.bytes);
      }
    }
  }
}

function isLarge(use: MemoryUse, bytes: number): boolean {
  return bytes > SMALL_BYTES && use !== "watches";
}

function defaultLimitBytes(): number {
  return Math.floor(Math.min(memoryLimitBytes() / 8, getHeapStatistics().heap_size_limit / 2));
}

/**
 * The budget of this process. All its servers and ports share it, because they share one heap. It does not
 * count a connection's read buffer of up to 64 KiB, or unread stream messages.
 */
export const memoryBudget: MemoryBudget = new MemoryBudget();
