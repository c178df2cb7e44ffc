import { isUtf8 } from "node:buffer";
import type { KvEntry, KvNode } from "@dt/kv";
import { printable } from "../terminal.ts";

export const NODE_HEAD: readonly string[] = ["key", "value", "revision", "version", "updated"];

/** Formats a node as a row for `NODE_HEAD`. */
export function nodeRow({ key, node }: KvEntry): (string | number)[] {
  const { modRevision, version, updatedMs } = node;
  const value = valueText(node);
  return [keyName(key, node.kind), value, modRevision, version, new Date(updatedMs).toISOString()];
}

/** Appends a slash to a directory. */
export function keyName(key: string, kind: KvNode["kind"]): string {
  return printable(kind === "directory" ? `${key}/` : key);
}

const SHOWN_CHARACTERS = 60;

/** Formats a value as one line: truncates long values and escapes control characters. */
export function shortText(value: Buffer): string {
  if (!isUtf8(value)) {
    return `(${value.length} bytes)`;
  }
  const text = printable(value.toString("utf8"));
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}...` : text;
}

/** The value of a node in one cell. Null is a deleted node. */
export function valueText(node: KvNode | null): string {
  if (node === null) {
    return "(deleted)";
  }
  return node.kind === "value" ? shortText(node.value) : "";
}
