import { FiberError } from "../fiber-error.ts";
import { RingQueue } from "./ring-queue.ts";
import type { Runnable, SchedulingPolicy } from "./scheduling-policy.ts";

/**
 * Runs the highest priority first, and FIFO within a priority. To prevent starvation, a priority that has
 * been skipped `fairnessLimit` times in a row runs next. The default limit is 64.
 */
export class PriorityPolicy implements SchedulingPolicy {
  readonly #levels: readonly RingQueue<Runnable>[] = [
    new RingQueue(),
    new RingQueue(),
    new RingQueue(),
  ];
  readonly #fairnessLimit: number;
  /** For each priority, the number of consecutive times it was skipped while it had runnables. */
  readonly #passedOver = [0, 0, 0];
  #size = 0;

  constructor(fairnessLimit = 64) {
    if (!Number.isInteger(fairnessLimit) || fairnessLimit < 1) {
      const problem = `must be an integer of at least 1, got ${fairnessLimit}`;
      throw new FiberError({ code: "DT_FIBER_ARGUMENT", argument: "fairnessLimit", problem });
    }
    this.#fairnessLimit = fairnessLimit;
  }

  get size(): number {
    return this.#size;
  }

  push(runnable: Runnable): void {
    this.#levels[runnable.priority]?.push(runnable);
    this.#size += 1;
  }

  pop(): Runnable | null {
    if (this.#size === 0) {
      return null;
    }
    this.#size -= 1;
    const next = this.#next();
    const runnable = this.#levels[next]?.shift() ?? null;
    this.#passedOver[next] = 0;
    for (let lower = next + 1; lower < this.#levels.length; lower++) {
      const isWaiting = this.#sizeOf(lower) > 0;
      this.#passedOver[lower] = isWaiting ? (this.#passedOver[lower] ?? 0) + 1 : 0;
    }
    return runnable;
  }

  /** Returns the lowest starved priority, or else the highest one with runnables. */
  #next(): number {
    let highest = 0;
    for (let level = this.#levels.length - 1; level >= 0; level--) {
      if (this.#sizeOf(level) > 0) {
        if ((this.#passedOver[level] ?? 0) >= this.#fairnessLimit) {
          return level;
        }
        highest = level;
      }
    }
    return highest;
  }

  #sizeOf(level: number): number {
    return this.#levels[level]?.size ?? 0;
  }
}
