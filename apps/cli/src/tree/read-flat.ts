import { parseLines } from "dot-properties";
import { parseEnvLines } from "./env-lines.ts";
import { keyOfText } from "./key-segment.ts";
import { leafOf } from "./leaf-text.ts";
import type { Reading } from "./reading.ts";
import type { Scalar, Tree, TreeMap } from "./tree.ts";

const LINE_BREAK = /\r\n?/gu;

/** Reads `.properties` as Java does; of a key that is given twice the last one counts. */
export function readProperties(text: string, reading: Reading): TreeMap {
  const pairs = parseLines(text.replace(LINE_BREAK, "\n")).flatMap((line): [string, string][] => {
    // A comment is a string.
    const [name = "", value = ""] = typeof line === "string" ? [] : line;
    return typeof line === "string" ? [] : [[name, value]];
  });
  return treeOfPairs(pairs, reading);
}

/** Reads `.env` as a shell does, without expanding variables; of a name that is given twice the last one counts. */
export function readEnv(text: string, reading: Reading): TreeMap {
  return treeOfPairs(parseEnvLines(text, reading.problems), reading);
}

/** These formats have texts alone: each is stored with its characters, as `dt kv put` does. */
function treeOfPairs(pairs: readonly (readonly [string, string])[], reading: Reading): TreeMap {
  const root = new Map<Scalar, Tree>();
  for (const [name, text] of new Map(pairs)) {
    const { keySeparator } = reading;
    const path = keySeparator === null ? [name] : name.split(keySeparator);
    if (!insert(root, path.map(keyOfText), leafOf(Buffer.from(text)))) {
      const message = "a key is both a value and the beginning of another key";
      reading.problems.push({ path: name, message });
    }
  }
  return root;
}

/** False when a value stands where a map is needed, or the other way round. */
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
