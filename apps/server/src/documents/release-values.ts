import type { StoredValues } from "@dt/kv";
import { typedValue } from "@dt/kv/internal";
import type { StoredNode } from "./flatten-tree.ts";

/** Converts the nodes of a document that was read with `keepsTypes` to the values of a release. */
export function toValues(nodes: readonly StoredNode[]): StoredValues {
  return new Map(
    nodes.map((node) => [node.key, node.kind === "value" ? toBytes(node.value) : null]),
  );
}

/** A copy of a buffer would lose its type. The string "null" is a buffer or has quotes. */
function toBytes(value: string | Buffer): Buffer {
  if (typeof value !== "string") {
    return value;
  }
  return value === "null" ? typedValue(value, "null") : Buffer.from(value);
}
