import type { Clock } from "./clock/clock.ts";
import type { Dispatcher, FiberOptions, FiberGroupOptions } from "./api.ts";
import { FiberError } from "./fiber-error.ts";
import { FiberFuture } from "./sync/fiber-future.ts";
import { Fiber } from "./fiber.ts";
import type { GroupDump } from "./group-dump.ts";
import { resolveGroupOptions, type ResolvedGroupOptions } from "./group-options.ts";
import type { FiberGen, Parking } from "./wait/parking.ts";
import { TaskQueue } from "./scheduler/task-queue.ts";
import { uncaughtError } from "./uncaught-error.ts";
import { fiberFrames } from "./virtual-stack.ts";
import { WaitList } from "./wait/wait-list.ts";
import type * as api from "./api.ts";

const RUNNING = 0;
/** Shutdown was requested. */
const STOPPING = 1;
/** Only daemons are left, and they are being cancelled. */
const ENDING = 2;
const ENDED = 3;
const STAGE_NAMES = ["running", "stopping", "ending", "ended"] as const;

export class FiberGroup implements api.FiberGroup {
  readonly name: string;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly shutdownFuture: FiberFuture<void>;
  readonly shutdownWaiters = new WaitList<Parking>();
  readonly #options: ResolvedGroupOptions;
  readonly #fibers = new Set<api.Fiber>();
  readonly #tasks: TaskQueue;
  /** Failures that have not been reported yet. */
  #failures: FiberError[] = [];
  #isReportDue = false;
  #userFiberCount = 0;
  #stage: number = RUNNING;

  constructor(dispatcher: Dispatcher, name: string, options: FiberGroupOptions) {
    this.name = name;
    this.dispatcher = dispatcher;
    this.clock = dispatcher.clock;
    this.shutdownFuture = new FiberFuture<void>(`end of group ${name}`);
    this.#options = resolveGroupOptions(options);
    this.#tasks = new TaskQueue(this, this.#options.priority);
  }

  get isShutdown(): boolean {
    return this.#stage >= STOPPING;
  }

  get isEnding(): boolean {
    return this.#stage >= ENDING;
  }

  get isEnded(): boolean {
    return this.#stage === ENDED;
  }

  start<T>(name: string, body: () => FiberGen<T>, options: FiberOptions = {}): Fiber<T> {
    this.#assertNotEnded();
    const isDaemon = options.daemon ?? false;
    const priority = options.priority ?? this.#options.priority;
    if (priority !== 0 && priority !== 1 && priority !== 2) {
      const problem = `must be 0, 1 or 2, got ${String(priority)}`;
      throw new FiberError({ code: "DT_FIBER_ARGUMENT", argument: "priority", problem });
    }
    const fiber = new Fiber<T>(this, name, body, isDaemon, priority);
    this.#fibers.add(fiber);
    if (!isDaemon) {
      this.#userFiberCount += 1;
    }
    this.dispatcher.enqueue(fiber);
    return fiber;
  }

  run<T>(name: string, body: () => FiberGen<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      this.start(name, body).result.listen({ onValue: resolve, onError: reject });
    });
  }

  post(task: () => void): void {
    this.#assertNotEnded();
    if (this.#tasks.size >= this.#options.maxQueuedTasks) {
      throw new FiberError({
        code: "DT_FIBER_TASKS_FULL",
        group: this.name,
        limit: this.#options.maxQueuedTasks,
      });
    }
    this.#tasks.push(task);
  }

  requestShutdown(): void {
    if (this.#stage !== RUNNING) {
      return;
    }
    this.#stage = STOPPING;
    const waiters = this.shutdownWaiters;
    for (let node = waiters.head; node !== null; node = waiters.head) {
      node.parking.wake(true);
    }
    this.endIfDone();
  }

  dump(): GroupDump {
    const fibers = [];
    for (const { name, isDaemon, state, waitingFor } of this.#fibers) {
      fibers.push({ name, isDaemon, state, waitingFor });
    }
    return {
      name: this.name,
      stage: STAGE_NAMES[this.#stage] ?? "ended",
      queuedTaskCount: this.#tasks.size,
      fibers,
    };
  }

  removeEnded(fiber: api.Fiber): void {
    if (this.#fibers.delete(fiber) && !fiber.isDaemon) {
      this.#userFiberCount -= 1;
    }
    this.endIfDone();
  }

  reportTaskError(error: unknown): void {
    this.reportUncaught(uncaughtError(this.name, "(task)", fiberFrames(error), error));
  }

  reportUncaught(error: FiberError): void {
    const onError = this.#options.onError;
    if (onError === null) {
      this.#failBy([error]);
      return;
    }
    try {
      onError(error, this);
    } catch (thrown) {
      const isAnother = thrown !== error;
      const other = isAnother
        ? [uncaughtError(this.name, "(onError)", fiberFrames(thrown), thrown)]
        : [];
      this.#failBy([error, ...other]);
    }
  }

  /** Reports without waiting for the group to end, because another fiber may wait forever for the failed one. */
  #failBy(errors: readonly FiberError[]): void {
    this.#failures.push(...errors);
    if (!this.#isReportDue) {
      this.#isReportDue = true;
      this.clock.defer(this.#onReportDue);
    }
    this.requestShutdown();
  }

  readonly #onReportDue = (): void => {
    this.#isReportDue = false;
    this.#report();
  };

  #report(): void {
    const failure = this.#takeFailure();
    if (failure !== null) {
      const isSeen = this.shutdownFuture.isObserved;
      this.shutdownFuture.tryFail(failure);
      this.dispatcher.report(failure, isSeen);
    }
  }

  endIfDone(): void {
    if (this.#stage === STOPPING && this.#userFiberCount === 0 && this.#tasks.isIdle) {
      this.#stage = ENDING;
      for (const fiber of this.#fibers) {
        fiber.cancel();
      }
    }
    if (this.#stage === ENDING && this.#fibers.size === 0 && this.#tasks.isIdle) {
      this.#end();
    }
  }

  #end(): void {
    this.#stage = ENDED;
    this.#report();
    this.shutdownFuture.tryComplete();
    this.dispatcher.removeEnded(this);
  }

  /** Returns the unhandled error since the last report, an AggregateError for several, or null. */
  #takeFailure(): Error | null {
    const failures = this.#failures;
    this.#failures = [];
    const first = failures[0];
    if (first === undefined || failures.length === 1) {
      return first ?? null;
    }
    return new AggregateError(failures, `several uncaught errors in group ${this.name}`);
  }

  #assertNotEnded(): void {
    if (this.#stage === ENDED) {
      throw new FiberError({ code: "DT_FIBER_GROUP_ENDED", group: this.name });
    }
  }
}
