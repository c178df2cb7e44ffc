import { keyOfText, leafOf, typedValue, type Scalar } from "@dt/kv/internal";
import { decodeText, lineAt } from "./text/decode-text.ts";
import { checkLines } from "./text/foreign-lines.ts";
import { excessOf, TOO_DEEP } from "./input-limits.ts";
import { describeOddSpace, ODD_SPACE } from "./text/odd-space.ts";
import { overlay } from "./overlay.ts";
import type { Reading } from "./reading.ts";
import { readYaml } from "./yaml/read-yaml.ts";
import type { Tree, TreeMap, MapKey } from "./tree.ts";
import { messageOf, parseJson } from "@dt/codec/internal";
import stripJsonComments from "strip-json-comments";
import { fromJsonKey, fromJsonTag } from "./json-tags.ts";
import { describeRespelled, readNumber } from "./read-number.ts";
import { readToml } from "./read-toml.ts";
import type { SourceFormat } from "./source-format.ts";
import { parseLines } from "dot-properties";
import { parseEnvLines } from "./text/env-lines.ts";

const LINE_BREAK = /\r\n?/gu;
/** Spring Boot separates the documents of a properties file with this line, unless it is part of a longer comment. */
const SEPARATOR = /^([#!])---\s*$/u;
const COMMENT = /^\s*[#!]/u;
/** Java rejects this, as in `C:\users`, while the library drops the backslash. */
const BAD_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![\da-fA-F]{4})/u;
const KEY = String.raw`^[ \t]*(?![#! \t])[^=: \t]*`;
/** Matches such a space in a key or before its value. */
const MISPLACED_SPACE = new RegExp(String.raw`${KEY}[ \t]*(?:[=:][ \t]*)?${ODD_SPACE}`, "u");
const SPACE_AT_SEPARATOR = new RegExp(`(?:^|[:=,]) ?${ODD_SPACE}|${ODD_SPACE} ?[:=]`, "mu");
const QUOTED = new RegExp(String.raw`${KEY}[ \t]*[=:][ \t]*(?:"[^"]*"|'[^']*')[ \t]*$`, "u");

/** Reads `.properties` as Java does. For a duplicate key, the last value wins. */
function readProperties(text: string, reading: Reading, isSplit: boolean): TreeMap[] {
  const lines = text.replace(LINE_BREAK, "\n");
  const each = lines.split("\n");
  const spaced = each.findIndex((line) => MISPLACED_SPACE.test(line));
  if (spaced >= 0) {
    reading.notes.push(describeOddSpace(spaced + 1));
  }
  // Without types, quotes are how a string is stored.
  const quoted = reading.keepsTypes ? each.findIndex((line) => QUOTED.test(line)) : -1;
  if (quoted >= 0) {
    reading.notes.push(`line ${quoted + 1}: in a properties file, quotes are part of the value`);
  }
  for (const [index, line] of each.entries()) {
    if (!COMMENT.test(line) && BAD_ESCAPE.test(line)) {
      const message = String.raw`line ${index + 1}: \u needs four hex digits; write a backslash as \\`;
      reading.problems.push({ path: "", message });
    }
  }
  const documents: [string, string][][] = [[]];
  const parsed = parseLines(lines);
  for (const [i, line] of parsed.entries()) {
    // A comment is a string.
    if (typeof line !== "string") {
      documents.at(-1)?.push([line[0] ?? "", line[1] ?? ""]);
    } else if (isSplit && SEPARATOR.test(line)) {
      const before = parsed[i - 1];
      if (!(typeof before === "string" && before.startsWith(line.charAt(0)))) {
        documents.push([]);
      }
    }
  }
  return documents.map((pairs) =>
    treeOfPairs(pairs, reading, (_name, value) => (isPlainText(value) ? null : "text")),
  );
}

/** Whether every reader takes the stored text for this string. */
function isPlainText(text: string): boolean {
  return !text.startsWith('"') && leafOf(Buffer.from(text)) === text;
}

/** Reads `.env` as a shell does, without expanding variables. For a duplicate name, the last value wins. */
function readEnv(text: string, reading: Reading): TreeMap {
  return treeOfPairs(parseEnvLines(text, reading), reading, () => "variable");
}

/** These formats only have strings, and each is stored verbatim, as by `dt kv put`. */
function treeOfPairs(
  pairs: readonly (readonly [string, string])[],
  reading: Reading,
  typeOf: (name: string, text: string) => "text" | "variable" | null,
): TreeMap {
  const root = new Map<Scalar, Tree>();
  for (const [name, text] of new Map(pairs)) {
    const { keySeparator } = reading;
    const path = keySeparator === null ? [name] : name.split(keySeparator);
    const type = reading.keepsTypes ? typeOf(name, text) : null;
    const leaf = type === null ? leafOf(Buffer.from(text)) : typedValue(text, type);
    if (!insert(root, path.map(keyOfText), leaf)) {
      const message = "the key is both a value and the parent of another key";
      reading.problems.push({ path: name, message });
    }
  }
  return root;
}

/** Returns false if a value conflicts with a map. */
function insert(root: Map<Scalar, Tree>, path: readonly Scalar[], value: Tree): boolean {
  let map = root;
  for (const segment of path.slice(0, -1)) {
    const next = map.get(segment) ?? new Map<Scalar, Tree>();
    if (!(next instanceof Map)) {
      return false;
    }
    map.set(segment, next);
    map = next;
  }
  const last = path.at(-1) ?? "";
  if (map.has(last)) {
    return false;
  }
  map.set(last, value);
  return true;
}

/**
 * Parses a file, and merges several YAML documents so that the last one wins. Returns undefined if
 * there is no document. Reports errors in `reading.problems`.
 */
export function readTree(
  bytes: Uint8Array,
  format: SourceFormat,
  reading: Reading,
): Tree | undefined {
  return joinDocuments(readTrees(bytes, format, reading, false), reading);
}

/** Returns the documents of a file. With `isSplit`, a properties file can have several, as in Spring Boot. */
export function readTrees(
  bytes: Uint8Array,
  format: SourceFormat,
  reading: Reading,
  isSplit: boolean,
): Tree[] {
  const text = textOf(bytes, format, reading);
  if (text === null || text.trim() === "") {
    return [];
  }
  const trees = readText(text, format, reading, isSplit).filter((tree) => tree !== undefined);
  // The readers of YAML and properties name such a space themselves, because it is often valid there.
  if (reading.problems.length > 0 && format !== "yaml" && format !== "properties") {
    const at = text.search(SPACE_AT_SEPARATOR);
    if (at >= 0) {
      reading.problems.unshift({ path: "", message: describeOddSpace(lineAt(text, at)) });
    }
  }
  const excess = excessOf(trees, reading.keepsTypes);
  if (excess !== null) {
    reading.problems.push({ path: "", message: excess });
    return [];
  }
  const note = describeRespelled(reading);
  if (note !== null) {
    reading.notes.push(note);
  }
  return trees;
}

/** Decodes a file, and makes the checks that all formats share. Returns null if it reports a problem. */
export function textOf(bytes: Uint8Array, format: SourceFormat, reading: Reading): string | null {
  const text = decodeText(bytes, reading);
  return text !== null && checkLines(text, format, reading) ? text : null;
}

function readText(
  text: string,
  format: SourceFormat,
  reading: Reading,
  isSplit: boolean,
): (Tree | undefined)[] {
  switch (format) {
    case "toml":
      return [readToml(text, reading)];
    case "json":
      return [readJson(text, reading)];
    case "properties":
      return readProperties(text, reading, isSplit).map(orNothing);
    case "env":
      return [orNothing(readEnv(text, reading))];
    case "yaml":
      return readYaml(text, reading);
  }
}

/** A file with only comments has no document. */
function orNothing(tree: TreeMap): Tree | undefined {
  return tree.size === 0 ? undefined : tree;
}

/** Merges the documents of one file, and notes the values that they replace. */
export function joinDocuments(documents: readonly Tree[], reading: Reading): Tree | undefined {
  if (documents.length <= 1) {
    return documents[0];
  }
  const replaced: string[] = [];
  const tree = overlay(documents, (path) => replaced.push(path));
  const [first] = replaced;
  if (first !== undefined) {
    const what = first === "" ? "a whole document" : first;
    reading.notes.push(
      `${replaced.length} values are defined in several documents, and the last one wins: ${what}${replaced.length > 1 ? " ..." : ""}`,
    );
  }
  return tree;
}

/**
 * Reads JSON, allowing comments and trailing commas. For a duplicate key, the last value wins. A key that parses as a
 * number, true, false or null becomes that value, which has the same text in JSON and in the store.
 */
function readJson(text: string, reading: Reading): Tree | undefined {
  try {
    return parse(text, reading);
  } catch (error) {
    // `JSON.parse` calls a reviver recursively.
    const message = error instanceof RangeError ? TOO_DEEP : `not JSON: ${messageOf(error)}`;
    reading.problems.push({ path: "", message });
    return null;
  }
}

/** Returns undefined for a file with only comments. */
function parse(text: string, reading: Reading): Tree | undefined {
  const revive = (
    key: string,
    value: unknown,
    { source }: { readonly source?: string } = {},
  ): Tree =>
    typeof value === "number"
      ? readNumber(source ?? String(value), key === "" ? "" : `${key}: `, reading)
      : toTree(value);
  // Stripped text is replaced by spaces, so that error positions match the file.
  const plain = stripJsonComments(text, { trailingCommas: true });
  return plain.trim() === "" ? undefined : (parseJson(plain, revive) as Tree);
}

/** Converts an object to a map or a tagged value. */
function toTree(value: unknown): Tree {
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
