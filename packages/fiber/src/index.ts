import type * as api from "./api.ts";
import type { DispatcherOptions } from "./scheduler/dispatcher-options.ts";
import { Dispatcher as DispatcherClass } from "./scheduler/dispatcher.ts";

/** Runs groups of fibers on the current thread. See `DispatcherApi` for its members. */
export type Dispatcher = api.Dispatcher;
/** Creates a dispatcher. Throws DT_FIBER_OPTIONS for invalid options. */
export const Dispatcher: {
  new (options: DispatcherOptions): Dispatcher;
  readonly prototype: Dispatcher;
} = DispatcherClass;
// The compiler needs a name for the interface itself to write inferred types into a user's declaration files.
export type { Dispatcher as DispatcherApi } from "./api.ts";

// Public API.
export type { Clock, TimerHandle } from "./clock/clock.ts";
export type { DispatcherOptions } from "./scheduler/dispatcher-options.ts";
export { FiberChannel } from "./sync/fiber-channel.ts";
export { FiberCondition } from "./sync/fiber-condition.ts";
export { FiberError } from "./fiber-error.ts";
export type { FiberErrorCode, FiberFault } from "./fiber-error.ts";
export { FiberFuture } from "./sync/fiber-future.ts";
export type { FutureListener } from "./sync/fiber-future.ts";
export type { FiberGen, FiberOp, FiberWait } from "./wait/parking.ts";
export type { FiberGroup } from "./api.ts";
export { FiberLock } from "./sync/fiber-lock.ts";
export { FiberReadWriteLock } from "./sync/fiber-read-write-lock.ts";
export { join } from "./fiber.ts";
export type { Fiber } from "./api.ts";
export type { FiberState } from "./group-dump.ts";
export type { FiberOptions } from "./api.ts";
export { formatDump } from "./group-dump.ts";
export type { FiberDump, GroupDump } from "./group-dump.ts";
export type { FiberGroupOptions } from "./api.ts";
export { NodeClock } from "./clock/node-clock.ts";
export { fromPromise, toPromise } from "./sync/promise.ts";
export { sleep, sleepUntilShutdown, yieldNow } from "./wait/sleep.ts";
export { VirtualClock } from "./clock/virtual-clock.ts";
export type { VirtualClockOptions } from "./clock/virtual-clock.ts";

// Extension points of the dispatcher.
export type { BufferPool } from "./scheduler/buffer-pool.ts";
export { FifoPolicy } from "./scheduler/fifo-policy.ts";
export { GroupBudgetPolicy } from "./scheduler/group-budget-policy.ts";
export { PerfKind } from "./scheduler/perf-callback.ts";
export type { PerfCallback } from "./scheduler/perf-callback.ts";
export { PriorityPolicy } from "./scheduler/priority-policy.ts";
export type { Runnable, SchedulingPolicy } from "./scheduler/scheduling-policy.ts";
export { SeededPolicy } from "./scheduler/seeded-policy.ts";
