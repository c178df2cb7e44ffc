// Hot path: per put or get on a large tree. Bench: dt bench kv. No closures, no views.
import type { KeyIndex } from "./key-index.ts";
import type { Node } from "./node.ts";
import { RECORD_HEAD_BYTES } from "./record.ts";

/** What so many keys need stays in the processor's caches until it is used. */
export const PREFETCH_KEYS = 64;
/** A smaller tree is there anyway. */
export const PREFETCH_MIN_NODES = 2048;

const hashes = new Int32Array(PREFETCH_KEYS);
/** Takes what was read, so that the compiler leaves no read out. */
const seen = new Int32Array(1);

/**
 * Brings into the processor's caches what puts or gets of these keys are going to read; `bounds` has where each begins and ends in `buf`.
 * Each waits for the memory five times, and each answer says what to ask for next. Here each of the steps is taken for all keys
 * in one short loop, so the processor waits for many at a time. Nothing is changed. Returns for each key the node that
 * most likely has it, or null.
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
