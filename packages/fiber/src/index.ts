import type * as api from "./api.ts";
import type { DispatcherOptions } from "./dispatcher-options.ts";
import { Dispatcher as DispatcherClass } from "./dispatcher.ts";

// The name is an interface as a type, and the class that implements it as a value.
export type Dispatcher = api.Dispatcher;
export const Dispatcher: {
  new (options: DispatcherOptions): Dispatcher;
  readonly prototype: Dispatcher;
} = DispatcherClass;
// The compiler needs a name for the interface itself to write inferred types into a user's declaration files.
export type { Dispatcher as DispatcherApi } from "./api.ts";

// For users.
export type { Clock, TimerHandle } from "./clock.ts";
export { DISPATCHER_DEFAULTS } from "./dispatcher-options.ts";
export type { DispatcherOptions } from "./dispatcher-options.ts";
export { FiberChannel } from "./fiber-channel.ts";
export { FiberCondition } from "./fiber-condition.ts";
export { FiberError } from "./fiber-error.ts";
export type { FiberErrorCode, FiberFault } from "./fiber-error.ts";
export { FiberFuture } from "./fiber-future.ts";
export type { FutureListener } from "./fiber-future.ts";
export type { FiberGen, FiberOp, FiberWait } from "./parking.ts";
export type { FiberGroup } from "./api.ts";
export { FiberLock } from "./fiber-lock.ts";
export { FiberReadWriteLock } from "./fiber-read-write-lock.ts";
export { join } from "./fiber.ts";
export type { Fiber } from "./api.ts";
export type { FiberState } from "./group-dump.ts";
export type { FiberOptions } from "./api.ts";
export { formatDump } from "./group-dump.ts";
export type { FiberDump, GroupDump } from "./group-dump.ts";
export { GROUP_DEFAULTS } from "./group-options.ts";
export type { FiberGroupOptions } from "./api.ts";
export { NodeClock } from "./node-clock.ts";
export { fromPromise, toPromise } from "./promise.ts";
export { sleep, sleepUntilShutdown, yieldNow } from "./sleep.ts";
export { VIRTUAL_CLOCK_DEFAULTS, VirtualClock } from "./virtual-clock.ts";
export type { VirtualClockOptions } from "./virtual-clock.ts";

// For those who extend the dispatcher.
export type { BufferPool } from "./buffer-pool.ts";
export { FifoPolicy } from "./fifo-policy.ts";
export { GroupBudgetPolicy } from "./group-budget-policy.ts";
export { PerfKind } from "./perf-callback.ts";
export type { PerfCallback } from "./perf-callback.ts";
export { PriorityPolicy } from "./priority-policy.ts";
export type { Runnable, SchedulingPolicy } from "./scheduling-policy.ts";
export { SeededPolicy } from "./seeded-policy.ts";
