import { beginWait } from "../wait/begin-wait.ts";
import { FiberError } from "../fiber-error.ts";
import {
  requireFiber,
  type FiberGen,
  type FiberOp,
  type WaitingFiber,
  type Parking,
} from "../wait/parking.ts";
import { WaitList, type WaitTarget } from "../wait/wait-list.ts";

/** A mutex for critical sections that contain waits. Fibers acquire it in FIFO order. Not reentrant. */
export class FiberLock implements WaitTarget {
  readonly name: string;
  readonly #waiters = new WaitList<Parking>();
  #owner: WaitingFiber | null = null;

  constructor(name = "unnamed") {
    this.name = name;
  }

  get isHeld(): boolean {
    return this.#owner !== null;
  }

  /** Waits for the lock. Returns true once it is acquired, or false if `timeoutMs` elapses first. */
  acquire(timeoutMs: number = Infinity): FiberOp<boolean> {
    const wait = beginWait<boolean>(this, false, timeoutMs);
    if (this.#owner === wait.fiber) {
      wait.abandon();
      this.#throwMisuse(`fiber ${wait.fiber.name} already holds it`);
    }
    if (this.#owner === null) {
      this.#grant(wait.fiber);
      wait.wake(true);
    } else {
      wait.enlist(this.#waiters, undefined);
      wait.limit(timeoutMs);
    }
    return wait;
  }

  /** Acquires the lock without waiting. Returns false if it is held. */
  tryAcquire(): boolean {
    const fiber = requireFiber(`acquiring lock ${this.name}`);
    if (this.#owner !== null) {
      return false;
    }
    this.#grant(fiber);
    return true;
  }

  /** Releases the lock to the longest-waiting fiber. Only the holder may call this. */
  release(): void {
    const fiber = requireFiber(`releasing lock ${this.name}`);
    if (this.#owner !== fiber) {
      this.#throwMisuse(`fiber ${fiber.name} released it without holding it`);
    }
    fiber.noteLockReleased(this.name);
    this.#owner = null;
    const next = this.#waiters.head;
    if (next !== null) {
      this.#grant(next.parking.fiber);
      next.parking.wake(true);
    }
  }

  /** Runs `body` while holding the lock. */
  *hold<T>(body: () => FiberGen<T>): FiberGen<T> {
    yield* this.acquire();
    try {
      return yield* body();
    } finally {
      this.release();
    }
  }

  describeWait(): string {
    return `lock ${this.name} held by ${this.#owner?.name ?? "nobody"}`;
  }

  #grant(fiber: WaitingFiber): void {
    this.#owner = fiber;
    fiber.noteLockHeld(this.name);
  }

  #throwMisuse(problem: string): never {
    throw new FiberError({ code: "DT_FIBER_LOCK_MISUSE", lock: this.name, problem });
  }
}
