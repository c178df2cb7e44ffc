import { pace } from "@dt/rpc/internal";

/** The number of items that are sorted or merged in one step, and the step's estimated time in microseconds. */
const STEP_ITEMS = 4096;
const STEP_COST = 2000;

/** A stable merge sort that takes as many event loop turns as it needs. */
export async function sortPaced<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
): Promise<T[]> {
  if (items.length <= STEP_ITEMS) {
    return items.toSorted(compare);
  }
  const middle = items.length >> 1;
  const left = await sortPaced(items.slice(0, middle), compare);
  const right = await sortPaced(items.slice(middle), compare);
  const merged: T[] = [];
  for (let l = 0, r = 0; merged.length < items.length;) {
    if (merged.length % STEP_ITEMS === 0) {
      await pace(STEP_COST);
    }
    const isLeft =
      r === right.length || (l < left.length && compare(left[l] as T, right[r] as T) <= 0);
    merged.push((isLeft ? left[l++] : right[r++]) as T);
  }
  return merged;
}
