// Hot path: per park and wake. Bench: bench/switch.bench.ts. No closures, no promises.
import { FiberError } from "../fiber-error.ts";
import { beginWait } from "../wait/begin-wait.ts";
import type { FiberOp, Parking } from "../wait/parking.ts";
import { WaitList, type WaitTarget } from "../wait/wait-list.ts";

/**
 * A condition variable. Signals are not stored, so check the state and wait in a loop. No other
 * code runs between the check and the wait, so a signal cannot be missed.
 */
export class FiberCondition implements WaitTarget {
  readonly name: string;
  readonly #waiters = new WaitList<Parking>();

  constructor(name = "unnamed") {
    this.name = name;
  }

  /** True while a fiber is waiting. */
  get hasWaiters(): boolean {
    return !this.#waiters.isEmpty;
  }

  /** Waits for a signal. Returns false if `timeoutMs` elapses first. */
  wait(timeoutMs: number = Infinity): FiberOp<boolean> {
    const wait = beginWait<boolean>(this, false, timeoutMs);
    wait.enlist(this.#waiters, true);
    wait.limit(timeoutMs);
    return wait;
  }

  /**
   * Waits for a signal on any of `conditions` and returns that condition's index, or -1 if
   * `timeoutMs` elapses first. Consumes exactly one signal.
   */
  static waitAny(
    conditions: readonly FiberCondition[],
    timeoutMs: number = Infinity,
  ): FiberOp<number> {
    const target = conditions.length === 1 ? conditions[0] : new AnyOf(conditions);
    if (target === undefined || conditions.length === 0) {
      throw new FiberError({
        code: "DT_FIBER_ARGUMENT",
        argument: "conditions",
        problem: "must contain at least one condition",
      });
    }
    const wait = beginWait<number>(target, -1, timeoutMs);
    for (let i = 0; i < conditions.length; i++) {
      const condition = conditions[i];
      if (condition !== undefined) {
        wait.enlist(condition.#waiters, i);
      }
    }
    wait.limit(timeoutMs);
    return wait;
  }

  /** Wakes the longest-waiting fiber. Returns false if none is waiting. */
  signal(): boolean {
    const node = this.#waiters.head;
    if (node === null) {
      return false;
    }
    node.parking.wake(node.payload);
    return true;
  }

  /** Wakes all waiting fibers in arrival order and returns their number. */
  signalAll(): number {
    let count = 0;
    while (this.signal()) {
      count += 1;
    }
    return count;
  }

  describeWait(): string {
    return `condition ${this.name}`;
  }
}

class AnyOf implements WaitTarget {
  readonly #conditions: readonly FiberCondition[];

  constructor(conditions: readonly FiberCondition[]) {
    this.#conditions = conditions;
  }

  describeWait(): string {
    return `any of conditions ${this.#conditions.map((condition) => condition.name).join(", ")}`;
  }
}
