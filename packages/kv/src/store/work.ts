/**
 * A computation that runs in slices. It yields when its meter is used up, and its driver continues it, usually in a
 * later turn of the event loop.
 */
export type Job<T> = Generator<void, T, void>;

/**
 * Counts work in units of about 0.2 microseconds, the time to visit one key. At feature level 2, these costs decide
 * whether a transaction is rejected, so changing them requires a new feature level.
 */
export interface Meter {
  /** Returns true if the job must yield. */
  spend(units: number): boolean;
}

/** The work between two questions to the scheduler. */
export const SLICE_WORK = 16_384;
/** The estimated time of that work in microseconds. */
export const SLICE_COST: number = SLICE_WORK / 5;

/** The cost of creating, deleting or restoring a node, in addition to its bytes. */
export const NODE_WORK = 16;
/** The cost of overwriting a node, in addition to its bytes. */
export const UPDATE_WORK = 4;

/** The cost of hashing or comparing a key. */
export function keyWork(key: string): number {
  return 1 + (key.length >> 6);
}

/** The cost of copying or comparing bytes. */
export function bytesWork(bytes: number): number {
  return bytes >> 8;
}

/** The work that is left in the current slice. */
export class Slice implements Meter {
  left: number;

  constructor(left: number) {
    this.left = left;
  }

  spend(units: number): boolean {
    this.left -= units;
    return this.left <= 0;
  }
}

/** The size of a slice that does not have to end. It is a small integer in V8. */
export const LONGEST_SLICE = 0x3fff_ffff;

/** Runs a job to its end in this turn. */
export function complete<T>(job: Job<T>, slice: Slice): T {
  for (;;) {
    slice.left = LONGEST_SLICE;
    const step = job.next();
    if (step.done === true) {
      return step.value;
    }
  }
}

/** A sorted run up to this length can also grow at its start. */
const SHORT_RUN = 256;

/** Returns the items in a stable order. `weigh` returns the cost of comparing an item. */
export function* sortInSlices<T>(
  items: readonly T[],
  compare: (a: T, b: T) => number,
  weigh: (item: T) => number,
  meter: Meter,
): Job<T[]> {
  // Input that is already sorted, such as keys in creation order, takes one pass.
  let runs: T[][] = [];
  for (const item of items) {
    const run = runs.at(-1);
    if (run !== undefined && compare(run.at(-1) as T, item) <= 0) {
      run.push(item);
    } else if (run !== undefined && compare(item, run[0] as T) < 0 && run.length < SHORT_RUN) {
      run.unshift(item);
    } else {
      runs.push([item]);
    }
    if (meter.spend(weigh(item))) {
      yield;
    }
  }
  while (runs.length > 1) {
    const merged: T[][] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* mergeInSlices(runs[at] as T[], runs[at + 1] ?? [], compare, weigh, meter));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

/** Merges two sorted arrays. Among equal items, those of `first` come first. */
export function* mergeInSlices<T>(
  first: readonly T[],
  second: readonly T[],
  compare: (a: T, b: T) => number,
  weigh: (item: T) => number,
  meter: Meter,
): Job<T[]> {
  const merged: T[] = [];
  let left = 0;
  let right = 0;
  while (left < first.length && right < second.length) {
    const isLeft = compare(first[left] as T, second[right] as T) <= 0;
    const item = (isLeft ? first[left++] : second[right++]) as T;
    merged.push(item);
    if (meter.spend(weigh(item))) {
      yield;
    }
  }
  return merged.concat(first.slice(left), second.slice(right));
}
