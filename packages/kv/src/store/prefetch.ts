// Hot path: per put or get on a large tree. Bench: dt bench kv. No closures, no views.
import type { KeyIndex } from "./key-index.ts";
import type { Node } from "./node.ts";
import { RECORD_HEAD_BYTES } from "./record.ts";

/** The data of this many keys stays in the CPU cache until it is used. */
export const PREFETCH_KEYS = 64;
/** A smaller tree is already in the cache. */
export const PREFETCH_MIN_NODES = 2048;

const hashes = new Int32Array(PREFETCH_KEYS);
/** Receives the loaded values, so that the compiler cannot eliminate the loads. */
const seen = new Int32Array(1);

/**
 * Loads the data that puts or gets of these keys will read into the CPU cache. `bounds` holds the start and
 * end of each key in `buf`. Returns the likely node of each key, or null, and modifies nothing.
 *
 * A lookup makes five dependent memory accesses. Running each step for all keys in one short loop
 * lets the CPU overlap the cache misses.
 */
export function prefetchKeys(
  index: KeyIndex,
  buf: Buffer,
  bounds: Int32Array,
  count: number,
): (Node | null)[] {
  for (let i = 0; i < count; i++) {
    hashes[i] = index.hash(buf, bounds[2 * i] as number, bounds[2 * i + 1] as number);
  }
  let sum = 0;
  for (let i = 0; i < count; i++) {
    sum ^= index.touch(hashes[i] as number);
  }
  const nodes: (Node | null)[] = [];
  for (let i = 0; i < count; i++) {
    nodes.push(index.likely(hashes[i] as number));
  }
  for (const node of nodes) {
    sum ^= node === null ? 0 : node.recordStart ^ node.lastChange;
  }
  for (const node of nodes) {
    if (node !== null) {
      const { key, recordBuf, recordStart } = node;
      const head =
        (recordBuf[recordStart] as number) ^
        (recordBuf[recordStart + RECORD_HEAD_BYTES - 1] as number);
      sum ^= head ^ key.length;
    }
  }
  seen[0] = sum;
  return nodes;
}
