// The mutually referring public types: dispatcher, group and fiber. The implementing classes import
// this file instead of each other, which avoids an import cycle.
import type { BufferPool } from "./scheduler/buffer-pool.ts";
import type { Clock } from "./clock/clock.ts";
import type { FiberError } from "./fiber-error.ts";
import type { FiberFuture } from "./sync/fiber-future.ts";
import type { FiberGen, FiberOp, Parking } from "./wait/parking.ts";
import type { FiberState, GroupDump } from "./group-dump.ts";
import type { Runnable } from "./scheduler/scheduling-policy.ts";
import type { WaitList } from "./wait/wait-list.ts";

/**
 * Runs the fibers of its groups on the current thread. When a fiber becomes ready, the dispatcher schedules
 * a turn on the clock. A turn runs ready fibers, including those that become ready during it, until none is
 * left or `turnBudget` is reached. The dispatcher then yields to timers and I/O.
 */
export interface Dispatcher {
  readonly name: string;
  readonly clock: Clock;
  /** The pool of scratch buffers for this dispatcher's fibers. */
  readonly buffers: BufferPool;
  /** The groups that have not ended. */
  readonly groups: readonly FiberGroup[];
  /** Creates a group, which runs until its shutdown is requested. */
  group(name: string, options?: FiberGroupOptions): FiberGroup;
  /**
   * Requests shutdown of all groups and resolves when they have ended. If a group fails, rejects immediately with
   * its error (an AggregateError for several). Use `whenEnded` to wait for the remaining groups.
   */
  close(): Promise<void>;
  /** Resolves once `close` has been called and every group has ended, with or without an error. Never rejects. */
  whenEnded(): Promise<void>;
  /** Called by fibers and groups to schedule `runnable`. */
  enqueue(runnable: Runnable): void;
  /** Called by a group that has failed. `isSeen` is true if its `shutdownFuture` has a waiter or listener. */
  report(failure: Error, isSeen: boolean): void;
  /** Called by a group that has ended. */
  removeEnded(group: FiberGroup): void;
}

/**
 * A set of fibers that share state. Only the group's fibers and posted tasks should access that
 * state, and they run one at a time. Create one with `Dispatcher.group`.
 */
export interface FiberGroup {
  readonly name: string;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  /**
   * Completes when the group has ended. Fails immediately on an unhandled error (an AggregateError
   * for several), even if other fibers of the group are still running.
   */
  readonly shutdownFuture: FiberFuture<void>;
  /** The fibers that wait in `sleepUntilShutdown`. */
  readonly shutdownWaiters: WaitList<Parking>;
  /** True once shutdown has been requested. */
  readonly isShutdown: boolean;
  /** True once the group has started to cancel its daemons. */
  readonly isEnding: boolean;
  readonly isEnded: boolean;
  /** Starts a fiber. The body does not run until the dispatcher schedules it. Throws DT_FIBER_GROUP_ENDED. */
  start<T>(name: string, body: () => FiberGen<T>, options?: FiberOptions): Fiber<T>;
  /**
   * Starts a fiber and returns a promise of its result. An error goes only to the promise, not to
   * the group. Rejects with DT_FIBER_GROUP_ENDED if the group has ended.
   */
  run<T>(name: string, body: () => FiberGen<T>): Promise<T>;
  /**
   * Queues a function to run between the group's fibers. The group does not end before the function
   * has run. Throws DT_FIBER_GROUP_ENDED or DT_FIBER_TASKS_FULL if it cannot be queued.
   */
  post(task: () => void): void;
  /**
   * Requests shutdown and wakes the fibers in `sleepUntilShutdown`. The group ends when all non-daemon
   * fibers have ended and no task is queued. To end another wait, close the channel, complete the future or
   * interrupt the fiber.
   */
  requestShutdown(): void;
  /** Lists the live fibers and what each is waiting for. */
  dump(): GroupDump;
  /** Called by a fiber that has ended. */
  removeEnded(fiber: Fiber): void;
  /** Called by the task queue when a posted function throws. */
  reportTaskError(error: unknown): void;
  /** Called by a fiber on an uncaught error. */
  reportUncaught(error: FiberError): void;
  /** Called by fibers and tasks to advance the shutdown, if possible. */
  endIfDone(): void;
}

/** Options for `Dispatcher.group`. */
export interface FiberGroupOptions {
  /**
   * Receives each error that no fiber or promise is waiting for, as DT_FIBER_UNCAUGHT. The group keeps running.
   * With the default, null, the group shuts down and its `shutdownFuture` fails with the error.
   */
  readonly onError?: ((error: FiberError, group: FiberGroup) => void) | null;
  /** For `PriorityPolicy`: 0 high, 1 normal, 2 low. Default 1. */
  readonly priority?: number;
  /** Maximum number of tasks that `post` may queue before it throws DT_FIBER_TASKS_FULL. Default 100,000. */
  readonly maxQueuedTasks?: number;
}

/**
 * A cooperative thread: a generator that runs until it waits and is then resumed by its dispatcher.
 * Create one with `FiberGroup.start`.
 */
export interface Fiber<T = unknown> {
  readonly name: string;
  readonly group: FiberGroup;
  readonly isDaemon: boolean;
  readonly priority: number;
  /** The return value of the body, or the error that ended it. */
  readonly result: FiberFuture<T>;
  /** The fiber's wait state, used by the synchronization primitives. */
  readonly parking: Parking;
  readonly state: FiberState;
  readonly isEnded: boolean;
  /** Describes what the fiber is waiting for, or null if it is not waiting. */
  readonly waitingFor: string | null;
  readonly clock: Clock;
  readonly hasPendingInterrupt: boolean;
  /** True for a daemon of an ending group, which is unwound at its next wait. */
  readonly isToBeCancelled: boolean;
  /** Waits until the fiber has ended, then returns its value or throws its error. */
  join(timeoutMs?: number): FiberOp<T>;
  /**
   * Makes the fiber's current or next wait throw DT_FIBER_INTERRUPTED, with `reason` as the cause. A wait
   * that has already been woken completes normally. Returns false if the fiber has ended.
   */
  interrupt(reason?: unknown): boolean;
  /** Called by the dispatcher to run the fiber until it waits or ends. */
  run(): void;
  /** Called when the fiber's wait is over, to schedule the fiber. */
  makeReady(): void;
  /** Called by the group to unwind this daemon through its finally blocks, at its current or next wait. */
  cancel(): void;
  /** Clears the pending interrupt and returns its error, created on the fiber's own stack. */
  takeInterrupt(): FiberError;
  /** Records that an error created elsewhere is about to be thrown in this fiber. */
  noteRethrow(error: unknown, frames: string): void;
  /** Called by locks, to detect a fiber that ends while holding one. */
  noteLockHeld(lock: string): void;
  noteLockReleased(lock: string): void;
}

/** Options for `FiberGroup.start`. */
export interface FiberOptions {
  /**
   * A daemon does not keep its group alive and is cancelled when the group ends. Its `finally` blocks then
   * run and may wait, but its `catch` blocks do not run. A daemon that is already waiting inside a
   * `finally` block skips the rest of that block. Default false.
   */
  readonly daemon?: boolean;
  /** For `PriorityPolicy`: 0 high, 1 normal, 2 low. Default: the group's. */
  readonly priority?: number;
}
