import { memoryBudget, type MemoryUse } from "@dt/rpc";
import { HttpError } from "./http-error.ts";

/** Less than the time in which a request must arrive. */
const WAIT_MS = 5000;
/** While the budget is exhausted, a client must transfer this part of what it holds between two checks. */
const MIN_PROGRESS = 1 / 16;
const MAX_SLOW_CHECKS = 2;

export function budgetExhausted(mayHaveExecuted = false): HttpError {
  const message = "the node's memory budget is exhausted";
  return new HttpError("DT_HTTP_BUSY", message, { "Retry-After": "1" }, { mayHaveExecuted });
}

/** The part of the memory budget that one HTTP request holds until `gone` is aborted. */
export class RequestMemory {
  readonly #gone: AbortSignal;
  readonly #disconnect: () => void;
  readonly #held = new Map<MemoryUse, number>();
  /** The bytes that the client is expected to send or read now. */
  #transferBytes = 0;
  #movedBytes = 0;
  #slowChecks = 0;

  /** `disconnect` is called if the client stalls while the budget is exhausted. */
  constructor(gone: AbortSignal, disconnect: () => void) {
    this.#gone = gone;
    this.#disconnect = disconnect;
    gone.addEventListener("abort", () => this.#releaseAll(), { once: true });
  }

  /** Waits for the bytes. Throws DT_HTTP_BUSY if they do not become available soon. */
  async reserve(use: MemoryUse, bytes: number): Promise<void> {
    this.#gone.throwIfAborted();
    if (memoryBudget.tryReserve(use, bytes)) {
      this.#add(use, bytes);
      return;
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const cancel = memoryBudget.wait(use, bytes, () => {
      this.#add(use, bytes);
      resolve();
    });
    const giveUp = (): void => {
      cancel();
      reject(budgetExhausted());
    };
    const timer = setTimeout(giveUp, WAIT_MS);
    this.#gone.addEventListener("abort", giveUp);
    try {
      await promise;
    } finally {
      clearTimeout(timer);
      this.#gone.removeEventListener("abort", giveUp);
    }
  }

  /** Sets what the request holds for a use, for memory that is already allocated. Returns whether it is within the budget. */
  hold(use: MemoryUse, bytes: number): boolean {
    const moreBytes = this.#gone.aborted ? 0 : bytes - (this.#held.get(use) ?? 0);
    const fits = moreBytes <= 0 || memoryBudget.hasRoom(use, moreBytes);
    if (moreBytes > 0) {
      memoryBudget.charge(use, moreBytes);
    } else {
      memoryBudget.release(use, -moreBytes);
    }
    this.#add(use, moreBytes);
    return fits;
  }

  /** Starts waiting for the client to send or read this many bytes. 0 ends the wait. */
  expect(bytes: number): void {
    this.#transferBytes = bytes;
    this.#movedBytes = 0;
    this.#slowChecks = 0;
    if (bytes > 0 && !this.#gone.aborted) {
      memoryBudget.addHolder(this);
    } else {
      memoryBudget.removeHolder(this);
    }
  }

  moved(bytes: number): void {
    this.#movedBytes += bytes;
  }

  /** Called by the budget every second while it is exhausted. */
  onPressure(): void {
    const isSlow = this.#movedBytes < this.#transferBytes * MIN_PROGRESS;
    this.#slowChecks = isSlow ? this.#slowChecks + 1 : 0;
    this.#movedBytes = 0;
    if (this.#slowChecks > MAX_SLOW_CHECKS) {
      this.#disconnect();
    }
  }

  #add(use: MemoryUse, bytes: number): void {
    this.#held.set(use, (this.#held.get(use) ?? 0) + bytes);
  }

  #releaseAll(): void {
    memoryBudget.removeHolder(this);
    for (const [use, bytes] of this.#held) {
      memoryBudget.release(use, bytes);
    }
    this.#held.clear();
  }
}
