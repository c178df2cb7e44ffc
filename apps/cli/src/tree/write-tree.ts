import { writeYaml } from "./write-yaml.ts";
import { tooDeep } from "./too-deep.ts";
import { toJsonKey, toJsonTag } from "./json-tags.ts";
import { keyText } from "./key-segment.ts";
import { plainText } from "./scalar-text.ts";
import { isTreeList, isTreeMap, type Tree, type TreeProblem, type TreeMap } from "./tree.ts";

const INDENT = "  ";

/**
 * JSON with every digit of large integers and the sign of -0, which `JSON.stringify` would lose. Keys that are
 * not strings become strings. What JSON has no word for goes to `problems`.
 */
function writeJson(tree: Tree, problems: TreeProblem[], path = "", margin = ""): string {
  if (isTreeMap(tree)) {
    return writeObject(tree, problems, path, margin);
  }
  if (isTreeList(tree)) {
    const items = tree.map((item, index) =>
      writeJson(item, problems, `${path}[${index}]`, margin + INDENT),
    );
    return enclose("[", items, "]", margin);
  }
  if (typeof tree === "string") {
    return JSON.stringify(tree);
  }
  if (Buffer.isBuffer(tree)) {
    return toJsonTag(tree);
  }
  if (typeof tree === "number" && !Number.isFinite(tree)) {
    problems.push({ path, message: `JSON has no ${plainText(tree)}` });
  }
  return plainText(tree);
}

function writeObject(map: TreeMap, problems: TreeProblem[], path: string, margin: string): string {
  const names = new Set<string>();
  const members: string[] = [];
  for (const [key, child] of map) {
    const name = keyText(key);
    const childPath = path === "" ? name : `${path}.${name}`;
    if (names.has(name)) {
      problems.push({ path: childPath, message: `JSON has no two keys ${JSON.stringify(name)}` });
    }
    names.add(name);
    const written = JSON.stringify(toJsonKey(key, map.size === 1));
    members.push(`${written}: ${writeJson(child, problems, childPath, margin + INDENT)}`);
  }
  return enclose("{", members, "}", margin);
}

function enclose(open: string, parts: readonly string[], close: string, margin: string): string {
  if (parts.length === 0) {
    return open + close;
  }
  const inner = margin + INDENT;
  return `${open}\n${inner}${parts.join(`,\n${inner}`)}\n${margin}${close}`;
}

export const TREE_FORMATS = ["yaml", "json"] as const;
export type TreeFormat = (typeof TREE_FORMATS)[number];

/** Printable or not, these reach no terminal and no line-based tool as they are. */
const UNSEEN = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/gu;

/**
 * The text of a document. What the format cannot express goes to `problems`, and that the tree is nested more deeply
 * than can be written. A document that is a string alone stands in quotes: the library writes some of those as blocks
 * that it cannot read.
 */
export function writeTree(tree: Tree, format: TreeFormat, problems: TreeProblem[]): string {
  try {
    const text =
      format === "json" || typeof tree === "string"
        ? `${writeJson(tree, problems)}\n`
        : writeYaml(tree);
    // They stand in double quotes in both formats, which have the same escapes for them.
    return text.replace(UNSEEN, escape);
  } catch (error) {
    problems.push(tooDeep(error));
    return "";
  }
}

function escape(character: string): string {
  return String.raw`\u` + character.charCodeAt(0).toString(16).padStart(4, "0");
}
