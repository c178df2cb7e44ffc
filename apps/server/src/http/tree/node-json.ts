import { isUtf8 } from "node:buffer";
import type { KvNode } from "@dt/kv";

/**
 * Converts a node of the tree to the JSON of the HTTP API. A UTF-8 value is in `value`, and any other in `valueBase64`.
 */
export function nodeJson(key: string, node: KvNode): object {
  const { kind, createRevision, modRevision, version, createdMs, updatedMs, lease } = node;
  return {
    key,
    kind,
    ...(node.kind === "value" ? valueJson(node.value) : {}),
    createRevision,
    modRevision,
    version,
    createdAt: new Date(createdMs).toISOString(),
    updatedAt: new Date(updatedMs).toISOString(),
    // A string, because JSON numbers cannot hold 64 bits.
    ...(lease === undefined ? {} : { lease: String(lease) }),
  };
}

/** Returns null for a missing key. */
export function nodeOrNull(key: string, node: KvNode | null): object | null {
  return node === null ? null : nodeJson(key, node);
}

function valueJson(value: Buffer): object {
  return isUtf8(value)
    ? { value: value.toString("utf8") }
    : { valueBase64: value.toString("base64") };
}
