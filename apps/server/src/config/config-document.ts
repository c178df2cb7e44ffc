import type { ConfigProblem } from "@dt/cluster";
import { canonicalOf } from "@dt/kv/internal";
import { isNode } from "yaml";
import { checkLines } from "../documents/text/foreign-lines.ts";
import { excessOf } from "../documents/input-limits.ts";
import { parseYaml } from "../documents/yaml/parse-yaml.ts";
import { readYamlDocument } from "../documents/yaml/read-yaml.ts";
import { startReading } from "../documents/reading.ts";
import { BLANK, isTreeList, isTreeMap, type Tree } from "../documents/tree.ts";

/** A parsed configuration file, with the position of each value. */
export interface ConfigDocument {
  readonly value: unknown;
  /** Line of the value at a path such as `cluster.members[1].port`; null when it is not in the file. */
  line(path: string): number | null;
}

const STEP = /[^.[\]]+/gu;

/** Reads YAML as `dt kv import` does. Reports errors in `problems`, and the value is then null. */
export function readConfigDocument(text: string, problems: ConfigProblem[]): ConfigDocument {
  const reading = startReading(problems);
  const { documents, lines, oddSpace } = parseYaml(
    checkLines(text, "yaml", reading) ? text : "",
    reading,
  );
  if (oddSpace !== null) {
    problems.unshift({ path: "", message: oddSpace });
  }
  const [document, second] = documents;
  const tree = document === undefined ? null : readYamlDocument(document, lines, reading);
  const excess = second === undefined ? excessOf([tree], false) : "the file has several documents";
  if (excess !== null) {
    problems.push({ path: "", message: excess });
  }
  return {
    value: problems.length > 0 ? null : toPlain(tree),
    line(path) {
      const node = document?.getIn(path.match(STEP) ?? [], true);
      return isNode(node) && node.range ? lines.linePos(node.range[0]).line : null;
    },
  };
}

function toPlain(tree: Tree): unknown {
  if (isTreeMap(tree)) {
    return Object.fromEntries(Array.from(tree, ([key, child]) => [String(key), toPlain(child)]));
  }
  if (isTreeList(tree)) {
    return tree.map(toPlain);
  }
  if (tree === BLANK) {
    return null;
  }
  if (Buffer.isBuffer(tree)) {
    const number = canonicalOf(tree);
    return number === undefined ? tree.toString() : Number(number);
  }
  return typeof tree === "bigint" ? Number(tree) : tree;
}
