import { Slice, sortInSlices } from "@dt/kv/internal";
import { pace } from "@dt/rpc/internal";

/** The number of comparisons in one step, and the step's estimated time in microseconds. */
const STEP_COMPARISONS = 8192;
const STEP_COST = 2000;

/** A stable merge sort that takes as many event loop turns as it needs. */
export async function sortPaced<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Promise<T[]> {
  const slice = new Slice(STEP_COMPARISONS);
  const job = sortInSlices(items, compare, () => 1, slice);
  for (let step = job.next(); ; step = job.next()) {
    if (step.done === true) {
      return step.value;
    }
    await pace(STEP_COST);
    slice.left = STEP_COMPARISONS;
  }
}
