import { messageOf } from "@dt/codec/internal";
import stripJsonComments from "strip-json-comments";
import { fromJsonKey, fromJsonTag } from "./json-tags.ts";
import { typedNumber } from "./scalar-text.ts";
import type { MapKey, Tree, TreeProblem } from "./tree.ts";

/**
 * Reads JSON, also with comments and commas after the last item. Of a key that is given twice the last one counts. A
 * key that reads as a number, true, false or null counts as that value, which is the same text in JSON and in the store.
 */
export function readJson(text: string, problems: TreeProblem[]): Tree | undefined {
  try {
    return parse(text);
  } catch (error) {
    const message = messageOf(error);
    problems.push({ path: "", message: `not JSON: ${message}` });
    return null;
  }
}

/** Undefined for a file of comments alone. */
function parse(text: string): Tree | undefined {
  try {
    return JSON.parse(text, revive) as Tree;
  } catch (error) {
    // Blanks take the place of what is left out, so that a position in a message is one of the file.
    const plain = stripJsonComments(text, { trailingCommas: true });
    if (plain === text) {
      throw error;
    }
    return plain.trim() === "" ? undefined : (JSON.parse(plain, revive) as Tree);
  }
}

/** Makes maps of objects, and keeps the characters of numbers. */
function revive(_key: string, value: unknown, context: { readonly source?: string } = {}): Tree {
  if (typeof value === "number") {
    return typedNumber(context.source ?? String(value));
  }
  if (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Map) &&
    !Buffer.isBuffer(value)
  ) {
    const entries = Object.entries(value) as [string, Tree][];
    return (
      fromJsonTag(entries) ??
      new Map(entries.map(([name, child]): [MapKey, Tree] => [fromJsonKey(name), child]))
    );
  }
  return value as Tree;
}
