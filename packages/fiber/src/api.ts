// The public types that refer to each other: a dispatcher has groups, a group has fibers, and each knows its owner.
// The classes that implement them depend on this file and not on each other.
import type { BufferPool } from "./scheduler/buffer-pool.ts";
import type { Clock } from "./clock/clock.ts";
import type { FiberError } from "./fiber-error.ts";
import type { FiberFuture } from "./sync/fiber-future.ts";
import type { FiberGen, FiberOp, Parking } from "./wait/parking.ts";
import type { FiberState, GroupDump } from "./group-dump.ts";
import type { Runnable } from "./scheduler/scheduling-policy.ts";
import type { WaitList } from "./wait/wait-list.ts";

/**
 * Runs the fibers of its groups on the thread that made it. When something becomes ready it asks
 * the clock for one turn; the turn runs whatever is ready, and becomes ready meanwhile, until
 * nothing is left or `turnBudget` runnables have run. Then timers and I/O get their chance.
 */
export interface Dispatcher {
  readonly name: string;
  readonly clock: Clock;
  /** Where its fibers take working buffers from. */
  readonly buffers: BufferPool;
  /** The groups that have not ended. */
  readonly groups: readonly FiberGroup[];
  /** Makes a group. It lives until its shutdown is requested. */
  group(name: string, options?: FiberGroupOptions): FiberGroup;
  /**
   * Requests the shutdown of all groups; resolves when they have ended. Rejects with what made one fail (an
   * AggregateError for several), at once, also when others have not ended: `whenEnded` tells when they have.
   */
  close(): Promise<void>;
  /** Resolves when `close` was called and every group has ended, also by an error. Never rejects. */
  whenEnded(): Promise<void>;
  /** For fibers and groups: `runnable` can go on. */
  enqueue(runnable: Runnable): void;
  /** For groups: one has failed; `isSeen` tells whether somebody waited for its end. */
  report(failure: Error, isSeen: boolean): void;
  /** For groups: this one has ended. */
  removeEnded(group: FiberGroup): void;
}

/**
 * Fibers that belong together and share state: only they, and the tasks posted to the group, touch
 * it, one at a time. Made by `Dispatcher.group`.
 */
export interface FiberGroup {
  readonly name: string;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  /**
   * Completes when the group has ended. Fails with the error that nobody handled (an AggregateError for several): at
   * once, also when other fibers of the group go on.
   */
  readonly shutdownFuture: FiberFuture<void>;
  /** For sleepUntilShutdown: fibers to wake when the shutdown is requested. */
  readonly shutdownWaiters: WaitList<Parking>;
  /** True from the request of the shutdown on. */
  readonly isShutdown: boolean;
  /** True while the daemons are being ended, and after. */
  readonly isEnding: boolean;
  readonly isEnded: boolean;
  /** Starts a fiber; it first runs in a later turn. Throws DT_FIBER_GROUP_ENDED. */
  start<T>(name: string, body: () => FiberGen<T>, options?: FiberOptions): Fiber<T>;
  /**
   * Starts a fiber for a caller outside of fibers. What it returns or throws goes to the promise
   * and nowhere else; a group that has ended rejects with DT_FIBER_GROUP_ENDED.
   */
  run<T>(name: string, body: () => FiberGen<T>): Promise<T>;
  /**
   * Queues a function to be run between the group's fibers. It will run: the group does not end
   * before. Throws DT_FIBER_GROUP_ENDED or DT_FIBER_TASKS_FULL when it will not.
   */
  post(task: () => void): void;
  /**
   * Asks the fibers to come to an end: wakes those in `sleepUntilShutdown`. The group ends when
   * all fibers but daemons have ended and no task is queued.
   */
  requestShutdown(): void;
  /** Every fiber that has not ended, and what it waits for. */
  dump(): GroupDump;
  /** For fibers: one has ended. */
  removeEnded(fiber: Fiber): void;
  /** For the task queue: a posted function threw. */
  reportTaskError(error: unknown): void;
  /** For fibers: an error nobody caught. */
  reportUncaught(error: FiberError): void;
  /** For fibers and tasks: takes the next step towards the end if it is due. */
  endIfDone(): void;
}

export interface FiberGroupOptions {
  /**
   * Gets each error that no fiber or promise waits for, as DT_FIBER_UNCAUGHT. The group then goes on.
   * Default null: the group shuts down and its shutdownFuture fails with that error.
   */
  readonly onError?: ((error: FiberError, group: FiberGroup) => void) | null;
  /** For `PriorityPolicy`: 0 high, 1 normal, 2 low. Default 1. */
  readonly priority?: number;
  /** Tasks that may be queued by `post`; one more throws DT_FIBER_TASKS_FULL. Default 100 000. */
  readonly maxQueuedTasks?: number;
}

/**
 * One line of execution: a generator that runs until it waits, and is resumed by its dispatcher.
 * Made by `FiberGroup.start`.
 */
export interface Fiber<T = unknown> {
  readonly name: string;
  readonly group: FiberGroup;
  readonly isDaemon: boolean;
  readonly priority: number;
  /** The return value of the body, or the error that ended it. */
  readonly result: FiberFuture<T>;
  /** For the primitives: the one wait this fiber can be in. */
  readonly parking: Parking;
  readonly state: FiberState;
  readonly isEnded: boolean;
  /** What this fiber waits for, in words; null when it does not wait. */
  readonly waitingFor: string | null;
  readonly clock: Clock;
  readonly hasPendingInterrupt: boolean;
  /** For the parking: a daemon of an ending group is unwound where it waits next. */
  readonly isToBeCancelled: boolean;
  /** Waits until this fiber has ended; returns its value or throws its error. */
  join(timeoutMs?: number): FiberOp<T>;
  /**
   * Throws DT_FIBER_INTERRUPTED, with `reason` as its cause, in the wait this fiber is in, or, when
   * it does not wait, in the next one it begins. A wake-up already under way is not taken back.
   * False when the fiber has ended.
   */
  interrupt(reason?: unknown): boolean;
  /** For the dispatcher: runs this fiber until it waits or ends. */
  run(): void;
  /** For the parking: the wait is over, the fiber can go on. */
  makeReady(): void;
  /** For the group: unwinds this daemon through its finally blocks when it waits, or will wait. */
  cancel(): void;
  /** For the parking: the error of an interrupt, made where the fiber stands. */
  takeInterrupt(): FiberError;
  /** For the parking: an error made elsewhere is about to be thrown in this fiber. */
  noteRethrow(error: unknown, frames: string): void;
  /** For the locks: a fiber must not end holding one. */
  noteLockHeld(lock: string): void;
  noteLockReleased(lock: string): void;
}

export interface FiberOptions {
  /** A daemon does not keep its group alive; it is ended with the group. Default false. */
  readonly daemon?: boolean;
  /** For `PriorityPolicy`: 0 high, 1 normal, 2 low. Default: the group's. */
  readonly priority?: number;
}
