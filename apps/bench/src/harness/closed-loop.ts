// Hot path: per operation. No closures; the one promise is the operation's own.
import { LatencyHistogram, type Percentiles } from "./histogram.ts";
import { pause } from "./wait.ts";

/** Runs one operation for a slot. Each slot has one operation in flight at a time. */
export type Operation = (slot: number) => Promise<unknown>;

export interface LoopOptions {
  /** The number of operations in flight, one per slot. */
  readonly inFlight: number;
  /** Milliseconds before the measurement starts. */
  readonly warmUpMs: number;
  /** The duration of the measurement in milliseconds. */
  readonly measureMs: number;
  /**
   * Times one in this many operations of a slot, but counts all. Default 1. Timing is a significant
   * cost for the fastest operations.
   */
  readonly sampleEvery?: number;
  /** Called for each failure, which is counted either way. Throw to stop the loop. */
  readonly onError?: (error: unknown, slot: number) => void;
  /** Called when the measurement starts. */
  readonly onMeasure?: () => void;
  /** Runs concurrently with the measurement, which lasts at least until it completes. */
  readonly meanwhile?: () => Promise<void>;
  /** Called when the measurement ends, before the remaining operations complete. */
  readonly onEnd?: () => void;
}

export interface LoopResult extends Percentiles {
  readonly opsPerSec: number;
  readonly operations: number;
  readonly errors: number;
  /** Longest time without a success during the measurement, in milliseconds. */
  readonly longestGapMs: number;
}

/** The pause after a failed operation, so that a dead server is not called in a tight loop. */
const ERROR_PAUSE_MS = 1;

/** Keeps `inFlight` operations in flight. Each slot starts its next operation when the previous one completes. */
export async function runClosedLoop(
  operation: Operation,
  options: LoopOptions,
): Promise<LoopResult> {
  const loop = new ClosedLoop(operation, options);
  return loop.run();
}

class ClosedLoop {
  readonly #operation: Operation;
  readonly #options: LoopOptions;
  readonly #histogram = new LatencyHistogram();
  #isMeasuring = false;
  #isOver = false;
  #operations = 0;
  #errors = 0;
  #lastSuccessMs = 0;
  #longestGapMs = 0;

  constructor(operation: Operation, options: LoopOptions) {
    this.#operation = operation;
    this.#options = options;
  }

  async run(): Promise<LoopResult> {
    const { inFlight, warmUpMs, measureMs } = this.#options;
    const slots = Array.from({ length: inFlight }, (_, slot) => this.#runSlot(slot));
    await pause(warmUpMs);
    this.#isMeasuring = true;
    const startMs = performance.now();
    this.#lastSuccessMs = startMs;
    this.#options.onMeasure?.();
    await Promise.all([pause(measureMs), this.#options.meanwhile?.()]);
    this.#isMeasuring = false;
    this.#isOver = true;
    const endMs = performance.now();
    this.#options.onEnd?.();
    await Promise.all(slots);
    const operations = this.#operations;
    return {
      opsPerSec: Math.round((operations * 1000) / (endMs - startMs)),
      ...this.#histogram.percentiles(),
      operations,
      errors: this.#errors,
      longestGapMs: Math.round(Math.max(this.#longestGapMs, endMs - this.#lastSuccessMs)),
    };
  }

  async #runSlot(slot: number): Promise<void> {
    const sampleEvery = this.#options.sampleEvery ?? 1;
    let untimed = slot % sampleEvery;
    let startMs = performance.now();
    while (!this.#isOver) {
      try {
        await this.#operation(slot);
      } catch (error) {
        this.#errors++;
        this.#options.onError?.(error, slot);
        await pause(ERROR_PAUSE_MS);
        untimed = 0;
        startMs = performance.now();
        continue;
      }
      if (this.#isMeasuring) {
        this.#operations++;
      }
      if (untimed === 0) {
        const nowMs = performance.now();
        if (this.#isMeasuring) {
          this.#record(nowMs - startMs, nowMs);
        }
        startMs = nowMs;
        untimed = sampleEvery - 1;
      } else if (--untimed === 0) {
        startMs = performance.now();
      }
    }
  }

  #record(ms: number, nowMs: number): void {
    this.#histogram.recordMs(ms);
    const gapMs = nowMs - this.#lastSuccessMs;
    if (gapMs > this.#longestGapMs) {
      this.#longestGapMs = gapMs;
    }
    this.#lastSuccessMs = nowMs;
  }
}
