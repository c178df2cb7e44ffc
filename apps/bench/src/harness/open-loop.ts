// Hot path: per operation.
import type { LoopOptions, Operation } from "./closed-loop.ts";
import { LatencyHistogram } from "./histogram.ts";
import { pause } from "./wait.ts";
import type { Figures } from "./report.ts";

export interface OpenLoopOptions extends Pick<
  LoopOptions,
  "warmUpMs" | "measureMs" | "onMeasure" | "onEnd"
> {
  readonly opsPerSec: number;
}

const STEP_MS = 1;

/**
 * Starts operations on a fixed schedule and times each from its scheduled start. This avoids
 * coordinated omission: a server stall delays every operation that was due during it.
 */
export async function runOpenLoop(
  operation: Operation,
  { opsPerSec, warmUpMs, measureMs, onMeasure, onEnd }: OpenLoopOptions,
): Promise<Figures> {
  const histogram = new LatencyHistogram();
  const perMs = opsPerSec / 1000;
  const running = new Set<Promise<void>>();
  let operations = 0;
  let errors = 0;
  const start = async (dueMs: number, isMeasured: boolean): Promise<void> => {
    try {
      await operation(0);
      if (isMeasured) {
        operations++;
        histogram.recordMs(performance.now() - dueMs);
      }
    } catch {
      errors++;
    }
  };
  const startMs = performance.now();
  const firstMeasured = Math.ceil(warmUpMs * perMs);
  const end = Math.ceil((warmUpMs + measureMs) * perMs);
  for (let next = 0; next < end; await pause(STEP_MS)) {
    const due = Math.min(end, Math.floor((performance.now() - startMs) * perMs) + 1);
    while (next < due) {
      if (next === firstMeasured) {
        onMeasure?.();
      }
      const one = start(startMs + next / perMs, next >= firstMeasured);
      running.add(one);
      void one.then(() => running.delete(one));
      next++;
    }
  }
  onEnd?.();
  await Promise.all(running);
  return {
    opsPerSec: Math.round((operations * 1000) / measureMs),
    errors,
    ...histogram.percentiles(),
  };
}
