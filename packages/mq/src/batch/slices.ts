/** Work that pauses after about `SLICE_BYTES`, so that a broker can serve other requests in between. */
export type Slices<T> = Generator<void, T, void>;

export const SLICE_BYTES = 256 << 10;

/** Runs all slices without a pause. */
export function runSlices<T>(slices: Slices<T>): T {
  for (;;) {
    const step = slices.next();
    if (step.done === true) {
      return step.value;
    }
  }
}
