// Hot path: per fiber switch. Bench: bench/switch.bench.ts. No closures, no promises.
import type { Clock } from "./clock/clock.ts";
import { FiberError } from "./fiber-error.ts";
import { FiberFuture } from "./sync/fiber-future.ts";
import type { FiberGroup } from "./api.ts";
import {
  Parking,
  runningFiber,
  setRunningFiber,
  type FiberGen,
  type FiberOp,
  type FiberWait,
} from "./wait/parking.ts";
import { uncaughtError } from "./uncaught-error.ts";
import { fiberFrames } from "./virtual-stack.ts";
import type { FiberState } from "./group-dump.ts";
import type * as api from "./api.ts";

export class Fiber<T = unknown> implements api.Fiber<T> {
  readonly name: string;
  readonly group: FiberGroup;
  readonly isDaemon: boolean;
  readonly priority: number;
  readonly result: FiberFuture<T>;
  readonly parking: Parking;
  readonly #body: () => FiberGen<T>;
  #gen: FiberGen<T> | null;
  #state: FiberState;
  #isInterruptPending: boolean;
  #interruptReason: unknown;
  /** The interrupts thrown in this fiber so far, or null if there were none. */
  #thrownInterrupts: FiberError[] | null;
  #isCancelled: boolean;
  #resumesByReturn: boolean;
  #rethrownError: unknown;
  #rethrownFrames: string;
  readonly #heldLocks: string[];

  constructor(
    group: FiberGroup,
    name: string,
    body: () => FiberGen<T>,
    isDaemon: boolean,
    priority: number,
  ) {
    this.name = name;
    this.group = group;
    this.isDaemon = isDaemon;
    this.priority = priority;
    this.result = new FiberFuture<T>(`result of fiber ${name}`);
    this.parking = new Parking(this);
    this.#body = body;
    this.#gen = null;
    this.#state = "ready";
    this.#isInterruptPending = false;
    this.#interruptReason = undefined;
    this.#thrownInterrupts = null;
    this.#isCancelled = false;
    this.#resumesByReturn = false;
    this.#rethrownError = null;
    this.#rethrownFrames = "";
    this.#heldLocks = [];
  }

  get state(): FiberState {
    return this.#state;
  }

  get isEnded(): boolean {
    return this.#state === "ended";
  }

  get waitingFor(): string | null {
    return this.parking.describe();
  }

  get clock(): Clock {
    return this.group.clock;
  }

  get hasPendingInterrupt(): boolean {
    return this.#isInterruptPending;
  }

  get isToBeCancelled(): boolean {
    return this.isDaemon && !this.#isCancelled && this.group.isEnding;
  }

  join(timeoutMs: number = Infinity): FiberOp<T> {
    if (runningFiber === this) {
      throw new FiberError({
        code: "DT_FIBER_ARGUMENT",
        argument: "fiber",
        problem: `fiber ${this.name} cannot join itself`,
      });
    }
    return this.result.wait(timeoutMs);
  }

  interrupt(reason?: unknown): boolean {
    if (this.#state === "ended") {
      return false;
    }
    this.#isInterruptPending = true;
    this.#interruptReason = reason;
    if (this.parking.isParked) {
      this.parking.wakeInterrupted();
    }
    return true;
  }

  run(): void {
    this.#state = "running";
    setRunningFiber(this);
    let value: T;
    try {
      const gen = this.#gen;
      let step = gen === null || this.#resumesByReturn ? this.#firstOrLast() : gen.next();
      while (step.done !== true) {
        if (step.value !== this.parking || this.parking.isUntaken) {
          this.parking.abandon();
          step = this.#generator().throw(this.#badYield());
        } else if (!this.parking.isParked) {
          // `yieldNow` has already queued the fiber again.
          return;
        } else if (this.isToBeCancelled) {
          this.parking.abandon();
          step = this.#unwind(this.#generator());
        } else {
          this.#state = "waiting";
          return;
        }
      }
      value = step.value;
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#end(value);
  }

  makeReady(): void {
    this.#state = "ready";
    this.group.dispatcher.enqueue(this);
  }

  cancel(): void {
    if (this.parking.isParked) {
      this.#resumesByReturn = true;
      this.parking.abandon();
      this.makeReady();
    }
  }

  takeInterrupt(): FiberError {
    const cause = this.#interruptReason;
    this.#isInterruptPending = false;
    this.#interruptReason = undefined;
    const error = new FiberError(
      { code: "DT_FIBER_INTERRUPTED", fiber: this.name, group: this.group.name },
      cause === undefined ? undefined : { cause },
    );
    this.#thrownInterrupts ??= [];
    this.#thrownInterrupts.push(error);
    return error;
  }

  noteRethrow(error: unknown, frames: string): void {
    this.#rethrownError = error;
    this.#rethrownFrames = frames;
  }

  noteLockHeld(lock: string): void {
    this.#heldLocks.push(lock);
  }

  noteLockReleased(lock: string): void {
    const index = this.#heldLocks.lastIndexOf(lock);
    if (index >= 0) {
      this.#heldLocks.splice(index, 1);
    }
  }

  /** Starts the body, or unwinds it after cancellation. */
  #firstOrLast(): IteratorResult<FiberWait, T> {
    const gen = this.#generator();
    if (!this.#resumesByReturn) {
      return gen.next();
    }
    this.#resumesByReturn = false;
    return this.#unwind(gen);
  }

  /** Runs the body's finally blocks and ignores their return value. */
  #unwind(gen: FiberGen<T>): IteratorResult<FiberWait, T> {
    this.#isCancelled = true;
    return gen.return(undefined as T);
  }

  #generator(): FiberGen<T> {
    // Call without `this`, so that stack traces show the body under its own name.
    const body = this.#body;
    this.#gen ??= this.#checked(body());
    return this.#gen;
  }

  /** Rejects async functions and async generators, whose promises would make the run loop spin forever. */
  #checked(gen: FiberGen<T>): FiberGen<T> {
    if (typeof gen?.next !== "function" || Symbol.asyncIterator in gen) {
      throw this.#badYield();
    }
    return gen;
  }

  #badYield(): FiberError {
    return new FiberError({ code: "DT_FIBER_BAD_YIELD", fiber: this.name });
  }

  #end(value: T): void {
    if (!this.parking.isIdle) {
      this.#fail(this.parking.unusedError());
      return;
    }
    this.#state = "ended";
    setRunningFiber(null);
    try {
      if (this.#isCancelled) {
        const { name, group } = this;
        const fault = { code: "DT_FIBER_CANCELLED", fiber: name, group: group.name } as const;
        this.result.fail(new FiberError(fault));
      } else {
        this.result.complete(value);
      }
    } finally {
      this.#leaveGroup();
    }
  }

  #fail(error: unknown): void {
    this.parking.abandon();
    this.#state = "ended";
    setRunningFiber(null);
    // The error goes to the waiters on the result, or to the group if there are none.
    const isHandled = this.#isOwnInterrupt(error) || this.result.isObserved;
    try {
      this.result.fail(error);
      if (!isHandled) {
        this.group.reportUncaught(this.#uncaught(error));
      }
    } finally {
      this.#leaveGroup();
    }
  }

  /** Also matches an earlier interrupt that is rethrown after others arrived during cleanup. */
  #isOwnInterrupt(error: unknown): boolean {
    return this.#thrownInterrupts?.some((interrupt) => interrupt === error) === true;
  }

  #leaveGroup(): void {
    const lock = this.#heldLocks[0];
    if (lock !== undefined) {
      const problem = `fiber ${this.name} ended without releasing it`;
      this.group.reportUncaught(
        this.#uncaught(new FiberError({ code: "DT_FIBER_LOCK_MISUSE", lock, problem })),
      );
    }
    this.group.removeEnded(this);
  }

  #uncaught(error: unknown): FiberError {
    const thrownFrames =
      error === this.#rethrownError && this.#rethrownFrames !== ""
        ? this.#rethrownFrames
        : fiberFrames(error);
    return uncaughtError(this.group.name, this.name, thrownFrames, error);
  }
}

/** `yield* join(fiber)` is equivalent to `yield* fiber.join()`. */
export function join<T>(fiber: api.Fiber<T>, timeoutMs: number = Infinity): FiberOp<T> {
  return fiber.join(timeoutMs);
}
