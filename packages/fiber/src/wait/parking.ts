// Hot path: per park and wake. Bench: bench/switch.bench.ts. No closures, no promises.
import type { Clock, TimerHandle } from "../clock/clock.ts";
import { FiberError } from "../fiber-error.ts";
import { currentFrames } from "../virtual-stack.ts";
import { WaitNode, type WaitList, type WaitTarget } from "./wait-list.ts";

/** The value that a fiber yields while it waits. Only this package's primitives create one. */
export type FiberWait = Parking;

/** The body of a fiber, or a part of one called with `yield*`. */
export type FiberGen<T> = Generator<FiberWait, T, unknown>;

/**
 * A started wait, which must be consumed with `yield*` immediately. The fiber reuses this object,
 * so store only the result.
 */
export type FiberOp<T> = Iterable<FiberWait, T, unknown>;

/** The subset of a fiber that waits and locks use. */
export interface WaitingFiber {
  readonly name: string;
  readonly clock: Clock;
  readonly parking: Parking;
  readonly group: { readonly isShutdown: boolean; readonly shutdownWaiters: WaitList<Parking> };
  readonly hasPendingInterrupt: boolean;
  readonly isToBeCancelled: boolean;
  makeReady(): void;
  takeInterrupt(): FiberError;
  noteRethrow(error: unknown, frames: string): void;
  noteLockHeld(lock: string): void;
  noteLockReleased(lock: string): void;
}

/** The currently running fiber, or null outside fibers. */
export let runningFiber: WaitingFiber | null = null;

/** For the dispatcher only. */
export function setRunningFiber(fiber: WaitingFiber | null): void {
  runningFiber = fiber;
}

/** Returns the running fiber. Throws DT_FIBER_OUTSIDE_FIBER if there is none. */
export function requireFiber(operation: string): WaitingFiber {
  if (runningFiber === null) {
    throw new FiberError({ code: "DT_FIBER_OUTSIDE_FIBER", operation });
  }
  return runningFiber;
}

/** Computes the result of a wait when its fiber is resumed, not when it is woken. */
export interface WaitFinisher {
  finishWait(): unknown;
}

/** No wait is in progress. */
const IDLE = 0;
/** A primitive has registered the wait, but `yield*` has not consumed it yet. */
const ARMED = 1;
/** Like ARMED, for `yieldNow`. */
const YIELDING = 2;
/** The fiber is suspended. */
const PARKED = 3;
/** The outcome is known but has not been delivered. */
const SETTLED = 4;
/** The fiber has yielded and is back in the run queue. */
const QUEUED = 5;

/** Pass as `onTimeout` to make the wait throw DT_FIBER_TIMEOUT. */
export const THROW_ON_TIMEOUT: unique symbol = Symbol("throw on timeout");

const RETURNED = 0;
const FAILED = 1;
const TIMED_OUT = 2;
const INTERRUPTED = 3;

/**
 * A fiber's wait state, and also the iterator that `yield*` consumes. Waiting allocates nothing,
 * because the fiber reuses the list node and the result objects for its lifetime.
 */
export class Parking<T = unknown> implements Iterator<FiberWait, T, unknown> {
  readonly fiber: WaitingFiber;
  readonly #pendingResult: { done: false; value: FiberWait };
  readonly #doneResult: { done: true; value: T };
  readonly #node: WaitNode<Parking>;
  /** Additional nodes for a wait on several lists, created on first use. */
  readonly #moreNodes: WaitNode<Parking>[];
  #phase: number;
  #outcome: number;
  #value: unknown;
  #target: WaitTarget | null;
  #finisher: WaitFinisher | null;
  #onTimeout: unknown;
  #timeoutMs: number;
  #timer: TimerHandle | null;
  #onTimer: (() => void) | null;
  #nodeCount: number;

  constructor(fiber: WaitingFiber) {
    this.fiber = fiber;
    this.#pendingResult = { done: false, value: this };
    // next() sets the value before it returns this object.
    this.#doneResult = { done: true, value: undefined as T };
    this.#node = new WaitNode<Parking>(this);
    this.#moreNodes = [];
    this.#phase = IDLE;
    this.#outcome = RETURNED;
    this.#value = undefined;
    this.#target = null;
    this.#finisher = null;
    this.#onTimeout = undefined;
    this.#timeoutMs = Infinity;
    this.#timer = null;
    this.#onTimer = null;
    this.#nodeCount = 0;
  }

  [Symbol.iterator](): Iterator<FiberWait, T, unknown> {
    return this;
  }

  get isParked(): boolean {
    return this.#phase === PARKED;
  }

  get isIdle(): boolean {
    return this.#phase === IDLE;
  }

  /** True if the fiber passed the wait to `yield` instead of `yield*`. */
  get isUntaken(): boolean {
    return this.#phase !== PARKED && this.#phase !== QUEUED;
  }

  /** Describes the current wait, or returns null if the fiber is not waiting. */
  describe(): string | null {
    return this.#phase === PARKED && this.#target !== null ? this.#target.describeWait() : null;
  }

  /** Called by `yield*`, first to suspend the fiber and then to deliver the outcome. */
  next(): IteratorResult<FiberWait, T> {
    const isOwn = runningFiber === this.fiber;
    if (isOwn && this.#phase === ARMED) {
      this.#phase = PARKED;
      return this.#pendingResult;
    }
    if (isOwn && this.#phase === YIELDING) {
      return this.#yieldTurn();
    }
    if (!isOwn || (this.#phase !== SETTLED && this.#phase !== QUEUED)) {
      throw new FiberError({ code: "DT_FIBER_BAD_YIELD", fiber: this.fiber.name });
    }
    this.#phase = IDLE;
    let value = this.#value;
    this.#value = undefined;
    if (this.#outcome !== RETURNED) {
      this.#throwOutcome(value);
    }
    if (this.#finisher !== null) {
      value = this.#finisher.finishWait();
    }
    const result = this.#doneResult;
    // beginWait() fixed T, and the waker passes a value of that type.
    result.value = value as T;
    return result;
  }

  /** Starts a wait. Throws a pending interrupt, if there is one. */
  arm(target: WaitTarget, onTimeout: unknown): void {
    if (this.#phase !== IDLE) {
      this.#throwUnused();
    }
    if (this.fiber.hasPendingInterrupt) {
      throw this.fiber.takeInterrupt();
    }
    this.#phase = ARMED;
    this.#outcome = RETURNED;
    this.#target = target;
    this.#finisher = null;
    this.#onTimeout = onTimeout;
  }

  /** Appends this wait to `list`, with `payload` in its node. */
  enlist(list: WaitList<Parking>, payload: unknown): void {
    const count = this.#nodeCount;
    let node = this.#node;
    if (count > 0) {
      node = this.#moreNodes[count - 1] ?? new WaitNode<Parking>(this);
      this.#moreNodes[count - 1] = node;
    }
    this.#nodeCount = count + 1;
    node.payload = payload;
    list.append(node);
  }

  finishWith(finisher: WaitFinisher): void {
    this.#finisher = finisher;
  }

  /** Ends the wait after `timeoutMs`. Infinity means never, and 0 means the next timer tick. */
  limit(timeoutMs: number): void {
    if (timeoutMs !== Infinity) {
      this.#startTimer(timeoutMs);
    }
  }

  /** Ends the wait after all currently ready runnables have run. */
  requeue(): void {
    this.#phase = YIELDING;
  }

  /** Ends the wait with a value. */
  wake(value: unknown): void {
    this.#settle(RETURNED, value);
  }

  /** Ends the wait by throwing `error` in the fiber. */
  wakeWithError(error: unknown): void {
    this.#settle(FAILED, error);
  }

  /** Ends the wait of a parked fiber by throwing DT_FIBER_INTERRUPTED in it. */
  wakeInterrupted(): void {
    const list = this.#node.list;
    this.#settle(INTERRUPTED, undefined);
    list?.noteLeft();
  }

  /** Discards the wait. The fiber has ended or will be resumed some other way. */
  abandon(): void {
    const list = this.#node.list;
    this.#detach();
    this.#phase = IDLE;
    this.#value = undefined;
    list?.noteLeft();
  }

  /** The error for a fiber that ends or waits again without having passed its previous wait to `yield*`. */
  unusedError(): FiberError {
    const waitingFor = this.#target?.describeWait() ?? "nothing";
    return new FiberError({
      code: "DT_FIBER_WAIT_UNUSED",
      fiber: this.fiber.name,
      waitingFor,
    });
  }

  #startTimer(timeoutMs: number): void {
    const clock = this.fiber.clock;
    this.#timeoutMs = timeoutMs;
    this.#onTimer ??= () => this.#expire();
    this.#timer = clock.setTimer(clock.nowMs() + timeoutMs, this.#onTimer);
  }

  #yieldTurn(): IteratorResult<FiberWait, T> {
    if (this.fiber.isToBeCancelled) {
      // Stay out of the run queue, so that Fiber.run unwinds the fiber.
      this.#phase = PARKED;
    } else {
      this.#phase = QUEUED;
      this.fiber.makeReady();
    }
    return this.#pendingResult;
  }

  #throwUnused(): never {
    const error = this.unusedError();
    this.abandon();
    throw error;
  }

  #expire(): void {
    const list = this.#node.list;
    this.#timer = null;
    if (this.#onTimeout === THROW_ON_TIMEOUT) {
      this.#settle(TIMED_OUT, undefined);
    } else {
      this.#settle(RETURNED, this.#onTimeout);
    }
    list?.noteLeft();
  }

  #settle(outcome: number, value: unknown): void {
    this.#detach();
    this.#outcome = outcome;
    this.#value = value;
    const wasParked = this.#phase === PARKED;
    this.#phase = SETTLED;
    // If the fiber is not parked, it is still running and receives the outcome at its yield*.
    if (wasParked) {
      this.fiber.makeReady();
    }
  }

  #detach(): void {
    if (this.#timer !== null) {
      this.fiber.clock.clearTimer(this.#timer);
      this.#timer = null;
    }
    if (this.#nodeCount > 0) {
      this.#node.list?.remove(this.#node);
      for (let i = 0; i < this.#nodeCount - 1; i++) {
        const more = this.#moreNodes[i];
        more?.list?.remove(more);
      }
      this.#nodeCount = 0;
    }
  }

  /** Creates errors inside the fiber, so that they carry the fiber's stack. */
  #throwOutcome(value: unknown): never {
    if (this.#outcome === INTERRUPTED) {
      throw this.fiber.takeInterrupt();
    }
    if (this.#outcome === TIMED_OUT) {
      throw new FiberError({
        code: "DT_FIBER_TIMEOUT",
        waitingFor: this.#target?.describeWait() ?? "nothing",
        timeoutMs: this.#timeoutMs,
      });
    }
    this.fiber.noteRethrow(value, currentFrames());
    throw value;
  }
}
