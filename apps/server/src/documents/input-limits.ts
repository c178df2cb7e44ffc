// The limits of every file and of standard input.
import { closeSync, openSync, readSync } from "node:fs";
import { MAX_VALUE_BYTES } from "@dt/kv/internal";
import { isTreeList, isTreeMap, type MapKey, type Tree } from "./tree.ts";

/** The size of a file, of the files that are read together, of a line of messages, and of a document with its aliases expanded. */
export const MAX_INPUT_BYTES: number = 128 << 20;
export const MAX_DEPTH = 256;
export const MAX_LEAVES = 1_000_000;

export const TOO_LARGE: string = `larger than the limit of ${MAX_INPUT_BYTES >> 20} MiB`;
export const TOO_DEEP: string = `the document is nested more than ${MAX_DEPTH} levels deep`;
export const TOO_MANY_LEAVES: string = `the document has more than ${MAX_LEAVES} leaves`;

const CHUNK_BYTES = 1 << 16;

/** Like `readFileSync`, but throws a RangeError at the limit. A pipe has no size to check beforehand. */
export function readLimitedFile(file: string): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    const chunks: Buffer[] = [];
    for (let size = 0; size <= MAX_INPUT_BYTES;) {
      const count = readSync(descriptor, chunk);
      if (count === 0) {
        return Buffer.concat(chunks);
      }
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      size += count;
    }
    throw new RangeError(`the file is ${TOO_LARGE}`);
  } finally {
    closeSync(descriptor);
  }
}

/** A tree with its aliases expanded. `bytes` is a lower bound for its stored keys and values. */
interface Size {
  readonly depth: number;
  readonly leaves: number;
  readonly bytes: number;
}

/**
 * Returns the limit that the documents exceed together, or null. With `isRelease`, each must also fit in a release.
 * It does not expand aliases, so call it before anything that does.
 */
export function excessOf(documents: readonly Tree[], isRelease: boolean): string | null {
  const known = new Map<Tree, Size>();
  let [leaves, bytes] = [0, 0];
  for (const document of documents) {
    const size = sizeOf(document, MAX_DEPTH, known);
    if (size.depth > MAX_DEPTH) {
      return TOO_DEEP;
    }
    if (isRelease && size.bytes > MAX_VALUE_BYTES) {
      return `the keys and values are larger than a release's limit of ${MAX_VALUE_BYTES / 2 ** 20} MiB`;
    }
    leaves += size.leaves;
    bytes += size.bytes;
  }
  if (leaves > MAX_LEAVES) {
    return TOO_MANY_LEAVES;
  }
  return bytes > MAX_INPUT_BYTES ? `the keys and values are ${TOO_LARGE}` : null;
}

/** Descends at most `levels` levels. The depth of a deeper tree is infinite. */
function sizeOf(tree: Tree, levels: number, known: Map<Tree, Size>): Size {
  if (!isTreeMap(tree) && !isTreeList(tree)) {
    return { depth: 0, leaves: 1, bytes: lengthOf(tree) };
  }
  const cached = known.get(tree);
  if (cached !== undefined || levels === 0) {
    return cached ?? { depth: Infinity, leaves: 1, bytes: 0 };
  }
  let [depth, leaves, bytes] = [0, 0, 0];
  for (const [name, child] of tree.entries()) {
    const size = sizeOf(child, levels - 1, known);
    depth = Math.max(depth, size.depth);
    leaves += size.leaves;
    bytes += size.bytes + size.leaves * lengthOf(name);
  }
  const size = { depth: depth + 1, leaves: Math.max(1, leaves), bytes };
  known.set(tree, size);
  return size;
}

function lengthOf(scalar: MapKey): number {
  return typeof scalar === "string" || Buffer.isBuffer(scalar) ? scalar.length : 1;
}
