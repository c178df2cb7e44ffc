import { typedValue, type Scalar } from "@dt/kv/internal";

/**
 * The contents of a document. Maps are `Map`s, so that keys keep their type and none is special to
 * JavaScript.
 */
export type Tree = Scalar | Exact | readonly Tree[] | TreeMap;

/**
 * Bytes that are stored verbatim: a binary value, a string that would decode as another value, a
 * `spelledNumber`, or a key segment that no other key encodes to.
 */
export type Exact = Buffer;

/** An empty YAML value. It is a null, but does not replace the section of an earlier layer. */
export const BLANK: Exact = typedValue("null", "blank");

export type MapKey = Scalar | Exact;

export type TreeMap = ReadonlyMap<MapKey, Tree>;

/** A part of a document that cannot be stored, or a stored key that cannot be exported. */
export interface TreeProblem {
  readonly path: string;
  readonly message: string;
}

export function isTreeMap(tree: Tree): tree is TreeMap {
  return tree instanceof Map;
}

export function isTreeList(tree: Tree): tree is readonly Tree[] {
  return Array.isArray(tree);
}

/** Counts scalars and empty collections. */
export function countLeaves(tree: Tree): number {
  if (!isTreeMap(tree) && !isTreeList(tree)) {
    return 1;
  }
  let count = 0;
  for (const child of tree.values()) {
    count += countLeaves(child);
  }
  return Math.max(1, count);
}
