import { isUtf8 } from "node:buffer";
import { parsePlain, plainText, type Scalar } from "./scalar-text.ts";

/** An empty list is a leaf, because it has no children that could represent it. */
export type Leaf = Scalar | readonly [];

/** The stored value of an empty list. */
export const EMPTY_LIST_TEXT = "[]";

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
    return [];
  }
  const inner = unquote(text);
  if (inner !== text) {
    return JSON.stringify(inner) === text ? inner : text;
  }
  const plain = parsePlain(text);
  return plain === undefined ? text : plain;
}

/** Returns the leaf that encodes to exactly these bytes, or the bytes themselves if there is none. */
export function leafOf(value: Buffer): Leaf | Buffer {
  if (!isUtf8(value)) {
    return value;
  }
  const text = value.toString("utf8");
  const leaf = decodeLeaf(text);
  return encodeLeaf(leaf) === text ? leaf : value;
}

/** Returns the content of a JSON string, and any other text unchanged. */
export function unquote(text: string): string {
  try {
    return text.startsWith('"') ? (JSON.parse(text) as string) : text;
  } catch {
    // The quotes are part of the value.
    return text;
  }
}
