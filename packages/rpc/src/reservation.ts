import { memoryBudget, type MemoryUse } from "./memory-budget.ts";
import { TransferProgress } from "./transfer-progress.ts";

/** Reservations that wait for each other's memory fail after this time. */
const DEFAULT_WAIT_MS = 20_000;
/** Each waiter holds some socket buffers, so the number of those that wait this long is limited. */
const MAX_WAITERS = 1000;

let waiterCount = 0;

/** The part of the memory budget that one request, response, stream or read holds. */
export class Reservation {
  readonly #use: MemoryUse;
  readonly #waitMs: number;
  readonly #progress = new TransferProgress();
  #bytes = 0;
  #isClosed = false;
  #endWait: ((isReserved: boolean) => void) | null = null;
  #onStall: (() => void) | null = null;

  /** `waitMs` limits each wait for the budget, and may be Infinity. */
  constructor(use: MemoryUse, waitMs: number = DEFAULT_WAIT_MS) {
    this.#use = use;
    this.#waitMs = waitMs;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Charges or releases the difference, even beyond the limit. */
  resize(bytes: number): void {
    if (this.#isClosed || bytes === this.#bytes) {
      return;
    }
    if (bytes > this.#bytes) {
      memoryBudget.charge(this.#use, bytes - this.#bytes);
    } else {
      memoryBudget.release(this.#use, this.#bytes - bytes);
    }
    this.#bytes = bytes;
  }

  /** Adds the bytes if they fit. A large amount does not overtake waiting ones. */
  tryGrow(bytes: number): boolean {
    const isReserved = !this.#isClosed && memoryBudget.tryReserve(this.#use, bytes);
    this.#bytes += isReserved ? bytes : 0;
    return isReserved;
  }

  /** Like `tryGrow`, but overtakes waiters. For memory that is already allocated and costly to produce again. */
  tryKeep(bytes: number): boolean {
    const hasRoom = !this.#isClosed && memoryBudget.hasRoom(this.#use, bytes);
    this.resize(this.#bytes + (hasRoom ? bytes : 0));
    return hasRoom;
  }

  /**
   * Waits until the bytes fit and adds them. Resolves with false if the wait times out, too many are waiting, or the
   * reservation is closed. Only one wait may be in progress.
   */
  grow(bytes: number): Promise<boolean> {
    if (this.tryGrow(bytes)) {
      return Promise.resolve(true);
    }
    const counted = this.#waitMs === DEFAULT_WAIT_MS ? 1 : 0;
    if (this.#isClosed || waiterCount + counted > MAX_WAITERS) {
      return Promise.resolve(false);
    }
    return new Promise((resolve) => {
      const end = (isReserved: boolean): void => {
        waiterCount -= counted;
        this.#endWait = null;
        clearTimeout(timer);
        cancel();
        this.#bytes += isReserved ? bytes : 0;
        resolve(isReserved);
      };
      const timer = this.#waitMs === Infinity ? undefined : setTimeout(end, this.#waitMs, false);
      const cancel = memoryBudget.wait(this.#use, bytes, () => end(true));
      waiterCount += counted;
      this.#endWait = end;
    });
  }

  /**
   * Marks the memory as waiting for the client to send or read. Calls `onStall` if the client is too slow while the
   * budget is exhausted. Null ends the wait.
   */
  awaitClient(onStall: (() => void) | null): void {
    if (this.#isClosed || onStall === this.#onStall) {
      return;
    }
    this.#onStall = onStall;
    if (onStall === null) {
      memoryBudget.removeHolder(this);
    } else {
      memoryBudget.addHolder(this);
    }
  }

  /** Records that the client has sent or read this many bytes. */
  noteTransfer(bytes: number): void {
    this.#progress.add(bytes);
  }

  onPressure(): void {
    if (this.#progress.isStalled(this.#bytes)) {
      this.#onStall?.();
    }
  }

  /** Releases everything. Later calls reserve nothing. */
  close(): void {
    this.#endWait?.(false);
    this.awaitClient(null);
    this.resize(0);
    this.#isClosed = true;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
