import { isUtf8 } from "node:buffer";
import { parsePlain, plainText } from "./scalar-text.ts";
import type { Exact, Scalar } from "./tree.ts";

/** An empty list is a leaf, because it has no children that could represent it. */
export type Leaf = Scalar | readonly [];

export const EMPTY_LIST: readonly [] = [];

const EMPTY_LIST_TEXT = "[]";
const QUOTE = '"';

/**
 * Encodes a leaf for the store. A string is stored unchanged, so that `dt kv get` and `dt kv put` need no
 * quotes. Only a string that would decode as something else is stored as a JSON string.
 */
export function encodeLeaf(leaf: Leaf): string {
  if (typeof leaf === "object" && leaf !== null) {
    return EMPTY_LIST_TEXT;
  }
  if (typeof leaf !== "string") {
    return plainText(leaf);
  }
  return decodeLeaf(leaf) === leaf ? leaf : JSON.stringify(leaf);
}

/** Decodes a stored string. Every string is a valid leaf. */
export function decodeLeaf(text: string): Leaf {
  if (text === EMPTY_LIST_TEXT) {
    return EMPTY_LIST;
  }
  if (text.startsWith(QUOTE)) {
    return unquote(text) ?? text;
  }
  const plain = parsePlain(text);
  return plain === undefined ? text : plain;
}

/** Returns the leaf that encodes to exactly these bytes, or the bytes themselves if there is none. */
export function leafOf(value: Buffer): Leaf | Exact {
  if (!isUtf8(value)) {
    return value;
  }
  const text = value.toString("utf8");
  const leaf = decodeLeaf(text);
  return encodeLeaf(leaf) === text ? leaf : value;
}

/** Returns null unless the text is a canonical JSON string. */
function unquote(text: string): string | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "string" && JSON.stringify(value) === text ? value : null;
  } catch {
    // Not JSON: the text is the string itself.
    return null;
  }
}
