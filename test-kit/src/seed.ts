/** The seed of all random tests. A search for failures sets other seeds with `DT_PROPERTY_SEED`. */
export const SEED: number = Number(process.env["DT_PROPERTY_SEED"] ?? 1);

/** Multiplies the number of runs of the property tests. A search sets it with `DT_PROPERTY_RUNS`. */
export const RUN_FACTOR: number = Number(process.env["DT_PROPERTY_RUNS"] ?? 1);

/** Returns a generator of integers from 0 up to, but not including, `bound`. Equal seeds give equal sequences. */
export function seededIntegers(seed: number = SEED): (bound: number) => number {
  let state = seed;
  return (bound) => {
    // A Weyl sequence, scrambled by the finalizer of MurmurHash3.
    state = (state + 0x9e37_79b9) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x85eb_ca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
    return Math.floor((((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32) * bound);
  };
}
