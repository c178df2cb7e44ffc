import { beginWait } from "../wait/begin-wait.ts";
import { FiberError } from "../fiber-error.ts";
import { requireFiber, type FiberOp, type WaitingFiber, type Parking } from "../wait/parking.ts";
import { WaitList, type WaitTarget } from "../wait/wait-list.ts";

const READ = "read";
const WRITE = "write";

/**
 * A lock for many readers or one writer. Requests are granted in FIFO order, so neither side starves. Adjacent
 * readers in the queue are admitted together. The lock is not reentrant and cannot be upgraded.
 */
export class FiberReadWriteLock implements WaitTarget {
  readonly name: string;
  readonly #waiters = new WaitList<Parking>(() => this.#grantWaiting());
  readonly #readers = new Set<WaitingFiber>();
  #writer: WaitingFiber | null = null;

  constructor(name = "unnamed") {
    this.name = name;
  }

  get readerCount(): number {
    return this.#readers.size;
  }

  get isWriteHeld(): boolean {
    return this.#writer !== null;
  }

  /** Acquires the lock in shared mode. Returns false if `timeoutMs` elapses first. */
  acquireRead(timeoutMs: number = Infinity): FiberOp<boolean> {
    return this.#acquire(READ, timeoutMs);
  }

  /** Acquires the lock in exclusive mode. Returns false if `timeoutMs` elapses first. */
  acquireWrite(timeoutMs: number = Infinity): FiberOp<boolean> {
    return this.#acquire(WRITE, timeoutMs);
  }

  releaseRead(): void {
    const fiber = requireFiber(`releasing lock ${this.name}`);
    if (!this.#readers.delete(fiber)) {
      this.#throwMisuse(`fiber ${fiber.name} released a read lock it does not hold`);
    }
    fiber.noteLockReleased(this.name);
    this.#grantWaiting();
  }

  releaseWrite(): void {
    const fiber = requireFiber(`releasing lock ${this.name}`);
    if (this.#writer !== fiber) {
      this.#throwMisuse(`fiber ${fiber.name} released a write lock it does not hold`);
    }
    this.#writer = null;
    fiber.noteLockReleased(this.name);
    this.#grantWaiting();
  }

  describeWait(): string {
    const holder = this.#writer?.name ?? `${this.#readers.size} readers`;
    return `lock ${this.name} held by ${holder}`;
  }

  #acquire(mode: string, timeoutMs: number): FiberOp<boolean> {
    const wait = beginWait<boolean>(this, false, timeoutMs);
    const { fiber } = wait;
    if (this.#isHeldBy(fiber)) {
      wait.abandon();
      this.#throwMisuse(`fiber ${fiber.name} already holds it`);
    }
    wait.enlist(this.#waiters, mode);
    // If the lock is free and the queue was empty, this completes the wait before the fiber suspends.
    this.#grantWaiting();
    if (!this.#isHeldBy(fiber)) {
      wait.limit(timeoutMs);
    }
    return wait;
  }

  /** Admits as many waiters from the head of the queue as can hold the lock together. */
  #grantWaiting(): void {
    for (let node = this.#waiters.head; node !== null; node = this.#waiters.head) {
      const isFree = this.#writer === null && (node.payload === READ || this.#readers.size === 0);
      if (!isFree) {
        return;
      }
      const { fiber } = node.parking;
      if (node.payload === WRITE) {
        this.#writer = fiber;
      } else {
        this.#readers.add(fiber);
      }
      fiber.noteLockHeld(this.name);
      node.parking.wake(true);
    }
  }

  #isHeldBy(fiber: WaitingFiber): boolean {
    return this.#writer === fiber || this.#readers.has(fiber);
  }

  #throwMisuse(problem: string): never {
    throw new FiberError({ code: "DT_FIBER_LOCK_MISUSE", lock: this.name, problem });
  }
}
