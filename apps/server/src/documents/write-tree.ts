import { escapeUnseen, keyText, plainText } from "@dt/kv/internal";
import { writeYaml } from "./yaml/write-yaml.ts";
import type { TreeFormat } from "./source-format.ts";
import { tooDeep } from "./too-deep.ts";
import { toJsonKey, toJsonTag } from "./json-tags.ts";
import { BLANK, isTreeList, isTreeMap, type Tree, type TreeProblem, type TreeMap } from "./tree.ts";

const INDENT = "  ";

/**
 * Writes JSON, preserving large integers and -0, which `JSON.stringify` would lose. Non-string keys
 * become strings. Reports values that JSON cannot represent in `problems`.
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
    return tree === BLANK ? "null" : toJsonTag(tree);
  }
  if (typeof tree === "number" && !Number.isFinite(tree)) {
    problems.push({ path, message: `JSON cannot represent ${plainText(tree)}` });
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
      problems.push({
        path: childPath,
        message: `JSON cannot represent two keys named ${JSON.stringify(name)}`,
      });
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

/**
 * Serializes a document. Reports unrepresentable values and excessive nesting in `problems`. A document that is a
 * single string is quoted, because the YAML library writes some strings as blocks that it cannot read back.
 */
export function writeTree(tree: Tree, format: TreeFormat, problems: TreeProblem[]): string {
  try {
    const text =
      format === "json" || typeof tree === "string"
        ? `${writeJson(tree, problems)}\n`
        : writeYaml(tree);
    return escapeUnseen(text);
  } catch (error) {
    problems.push(tooDeep(error));
    return "";
  }
}
