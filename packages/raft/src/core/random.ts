const GOLDEN_GAMMA = 0x9e3779b9;

/** Returns the initial generator state. The id is mixed in, so nodes of a group may share a seed. */
export function seedRandom(seed: number, id: number): number {
  return mix((seed >>> 0) ^ mix((id + GOLDEN_GAMMA) | 0)) >>> 0;
}

/** Returns the next generator state. */
export function nextRandom(state: number): number {
  return (state + GOLDEN_GAMMA) >>> 0;
}

/** Maps `state` to an integer in [min, max). Returns `min` if the range is empty. */
export function randomBetween(state: number, min: number, max: number): number {
  return min + Math.floor(((mix(state | 0) >>> 0) / 0x1_0000_0000) * (max - min));
}

/** The murmur3 finalizer: every input bit changes about half of the output bits. */
function mix(value: number): number {
  let x = value;
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return x ^ (x >>> 16);
}
