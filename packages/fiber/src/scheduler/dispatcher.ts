// Hot path: per fiber switch. Bench: bench/switch.bench.ts. No closures, no promises.
import type { BufferPool } from "./buffer-pool.ts";
import type { Clock } from "../clock/clock.ts";
import { resolveDispatcherOptions, type DispatcherOptions } from "./dispatcher-options.ts";
import { FiberError } from "../fiber-error.ts";
import { FiberGroup } from "../fiber-group.ts";
import type { FiberGroupOptions } from "../api.ts";
import { PerfKind, type PerfCallback } from "./perf-callback.ts";
import { runningFiber, setRunningFiber } from "../wait/parking.ts";
import type { Runnable, SchedulingPolicy } from "./scheduling-policy.ts";
import type * as api from "../api.ts";

export class Dispatcher implements api.Dispatcher {
  readonly name: string;
  readonly clock: Clock;
  readonly buffers: BufferPool;
  readonly #policy: SchedulingPolicy;
  readonly #perf: PerfCallback | null;
  readonly #turnBudget: number;
  readonly #groups = new Set<api.FiberGroup>();
  readonly #onTurn = (): void => this.#runTurn();
  readonly #failures: Error[] = [];
  #isTurnAsked = false;
  #closing: Promise<void> | null = null;
  /** Settles the promise of `close()`. Null unless that promise is pending. */
  #endClosing: (() => void) | null = null;
  readonly #ended = Promise.withResolvers<void>();

  constructor(options: DispatcherOptions) {
    const resolved = resolveDispatcherOptions(options);
    this.name = resolved.name;
    this.clock = resolved.clock;
    this.buffers = resolved.buffers;
    this.#policy = resolved.policy;
    this.#perf = resolved.perf;
    this.#turnBudget = resolved.turnBudget;
  }

  get groups(): readonly api.FiberGroup[] {
    return [...this.#groups];
  }

  group(name: string, options: FiberGroupOptions = {}): api.FiberGroup {
    if (this.#closing !== null) {
      throw new FiberError({ code: "DT_FIBER_DISPATCHER_CLOSED", dispatcher: this.name });
    }
    const group = new FiberGroup(this, name, options);
    this.#groups.add(group);
    return group;
  }

  close(): Promise<void> {
    if (this.#closing === null) {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      this.#closing = promise;
      this.#endClosing = (): void => {
        this.#endClosing = null;
        const failures = this.#failures;
        if (failures.length === 0) {
          resolve();
        } else {
          reject(failures.length === 1 ? failures[0] : new AggregateError(failures));
        }
      };
      for (const group of this.groups) {
        group.requestShutdown();
      }
      this.#endClosingWhenDone();
    }
    return this.#closing;
  }

  whenEnded(): Promise<void> {
    return this.#ended.promise;
  }

  enqueue(runnable: Runnable): void {
    this.#policy.push(runnable);
    if (!this.#isTurnAsked) {
      this.#isTurnAsked = true;
      this.clock.defer(this.#onTurn);
    }
  }

  report(failure: Error, isSeen: boolean): void {
    if (this.#endClosing !== null) {
      this.#failures.push(failure);
      this.clock.defer(() => this.#endClosing?.());
    } else if (!isSeen) {
      // Nothing observes the group's `shutdownFuture`, so raise an uncaught exception.
      this.clock.defer(() => {
        throw failure;
      });
    }
  }

  removeEnded(group: api.FiberGroup): void {
    this.#groups.delete(group);
    this.#endClosingWhenDone();
  }

  #endClosingWhenDone(): void {
    if (this.#groups.size === 0 && this.#closing !== null) {
      this.#endClosing?.();
      this.#ended.resolve();
    }
  }

  #runTurn(): void {
    const outerFiber = runningFiber;
    const perf = this.#perf;
    try {
      if (perf === null) {
        this.#runReady();
      } else {
        this.#runMeasured(perf);
      }
    } finally {
      setRunningFiber(outerFiber);
      this.#isTurnAsked = this.#policy.size > 0;
      if (this.#isTurnAsked) {
        this.clock.defer(this.#onTurn);
      }
    }
  }

  #runReady(): void {
    for (let left = this.#turnBudget; left > 0; left--) {
      const runnable = this.#policy.pop();
      if (runnable === null) {
        break;
      }
      runnable.run();
    }
  }

  #runMeasured(perf: PerfCallback): void {
    perf.onEvent(PerfKind.readyCount, this.#policy.size);
    perf.onStart(PerfKind.turn);
    let count = 0;
    for (; count < this.#turnBudget; count++) {
      const runnable = this.#policy.pop();
      if (runnable === null) {
        break;
      }
      perf.onStart(PerfKind.resume);
      runnable.run();
      perf.onEnd(PerfKind.resume, 1);
    }
    perf.onEnd(PerfKind.turn, count);
  }
}
