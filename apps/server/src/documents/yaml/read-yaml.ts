import { isUtf8 } from "node:buffer";
import { exactKey, keyOfText, leafOf } from "@dt/kv/internal";
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  visit,
  type Alias,
  type Document,
  type LineCounter,
  type Node,
  type Scalar as YamlScalar,
} from "yaml";
import { MAX_LEAVES, TOO_MANY_LEAVES } from "../input-limits.ts";
import { parseYaml } from "./parse-yaml.ts";
import type { Reading } from "../reading.ts";
import { readInexact, readNumber } from "../read-number.ts";
import { BLANK, isTreeList, isTreeMap, type MapKey, type Tree } from "../tree.ts";

const STRING_TAG = "tag:yaml.org,2002:str";
/** The special words of YAML 1.2. */
const INFINITE = /^[-+]?\.(?:inf|nan)$/iu;
const TRUTH = /^(?:true|false)$/iu;
const LEADING_ZERO = /^[-+]?0\d+$/u;
const MERGE_KEY = "<<";

/**
 * Reads the non-empty documents of a YAML 1.2 file. Aliases and merge keys are expanded. Comments, anchors and key order are not kept.
 */
export function readYaml(text: string, reading: Reading): Tree[] {
  const { documents, lines, oddSpace } = parseYaml(text, reading);
  const { notes, problems } = reading;
  if (documents.some(({ contents }) => isOtherFormat(contents, lines))) {
    const message =
      "the text is not a YAML map or list; to store it as one value, use dt kv put --file";
    problems.push({ path: "", message });
  }
  if (oddSpace !== null) {
    if (problems.length > 0) {
      problems.unshift({ path: "", message: oddSpace });
    } else {
      notes.push(oddSpace);
    }
  }
  return problems.length > 0 ? [] : documents.map((each) => readYamlDocument(each, lines, reading));
}

/** Reads a document of `parseYaml`. The copies of an anchor share one tree. */
export function readYamlDocument(document: Document, lines: LineCounter, reading: Reading): Tree {
  return new YamlReader(document, lines, reading).read(document.contents);
}

/** YAML reads most text in other formats as one unquoted string, and joins its lines. */
function isOtherFormat(contents: unknown, lines: LineCounter): boolean {
  if (!isScalar(contents) || contents.type !== "PLAIN" || contents.tag !== undefined) {
    return false;
  }
  const [start = 0, end = 0] = contents.range ?? [];
  return (
    String(contents.source).includes("=") || lines.linePos(start).line < lines.linePos(end).line
  );
}

/**
 * Returns the node of each alias that has one: the last node before it with that anchor. `Alias.resolve` searches the
 * whole document for each alias, which takes quadratic time.
 */
function resolveAliases(document: Document): Map<Alias, Node> {
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  visit(document, {
    Node: (_key, node) => {
      if (isAlias(node)) {
        const target = anchors.get(node.source);
        if (target !== undefined) {
          targets.set(node, target);
        }
      } else if (node.anchor !== undefined) {
        anchors.set(node.anchor, node);
      }
    },
  });
  return targets;
}

interface YamlPair {
  readonly key: unknown;
  readonly value: unknown;
}

class YamlReader {
  readonly #aliases: ReadonlyMap<Alias, Node>;
  readonly #lines: LineCounter;
  readonly #reading: Reading;
  /** The version that the document declares with `%YAML`, if any. */
  readonly #version: string | null;
  /** Collections that are being read, to detect circular aliases. */
  readonly #open = new Set<Node>();
  /** Cache of resolved aliases. */
  readonly #copies = new Map<Node, Tree>();
  /** A merge key copies the entries of a map, and cannot share them as an alias does. */
  #mergedCount = 0;

  constructor(document: Document, lines: LineCounter, reading: Reading) {
    this.#aliases = resolveAliases(document);
    this.#lines = lines;
    this.#reading = reading;
    const { explicit, version = null } = document.directives?.yaml ?? {};
    this.#version = explicit === true ? version : null;
  }

  read(node: unknown): Tree {
    if (node === null || node === undefined) {
      return null;
    }
    if (isAlias(node)) {
      return this.#readAlias(node);
    }
    if (isScalar(node)) {
      return this.#readScalar(node);
    }
    if (!isMap(node) && !isSeq(node)) {
      return this.#reject(node, "this kind of node is not supported");
    }
    if (this.#open.has(node)) {
      return this.#reject(node, "circular alias");
    }
    this.#open.add(node);
    const tree = isMap(node)
      ? this.#readMap(node.items)
      : node.items.map((item) => this.read(item));
    this.#open.delete(node);
    return tree;
  }

  /** Reads each anchor once, because a small document may expand to any number of copies. */
  #readAlias(alias: Alias): Tree {
    const node = this.#aliases.get(alias);
    if (node === undefined) {
      return this.#reject(alias, "the alias is not defined; quote a value that starts with *");
    }
    const known = this.#copies.get(node);
    if (known !== undefined) {
      return known;
    }
    const tree = this.read(node);
    this.#copies.set(node, tree);
    return tree;
  }

  #readMap(pairs: readonly YamlPair[]): Tree {
    const map = new Map<MapKey, Tree>();
    const merged = new Map<MapKey, Tree>();
    for (const { key, value } of pairs) {
      if (isMergeKey(key)) {
        this.#merge(value, merged);
        continue;
      }
      const name = this.#readKey(key);
      if (isTreeMap(name) || isTreeList(name)) {
        this.#reject(key, "a map or a list cannot be a key");
      } else if (Buffer.isBuffer(name) && !isUtf8(name)) {
        this.#reject(key, "binary data cannot be a key");
      } else if (map.has(name)) {
        this.#reject(key, `duplicate key ${String(name)}`);
      } else {
        map.set(name, isEmpty(value) ? BLANK : this.read(value));
      }
    }
    // The map's own keys win, wherever the merge key is.
    return merged.size === 0 ? map : new Map([...merged, ...map]);
  }

  /** If several maps define a key, the first one wins. */
  #merge(value: unknown, into: Map<MapKey, Tree>): void {
    const source = this.read(value);
    for (const each of isTreeList(source) ? source : [source]) {
      if (!isTreeMap(each)) {
        this.#reject(value, 'only maps can be merged; write "<<" in quotes for an ordinary key');
        return;
      }
      const before = this.#mergedCount;
      this.#mergedCount += each.size;
      if (this.#mergedCount > MAX_LEAVES) {
        if (before <= MAX_LEAVES) {
          this.#reject(value, TOO_MANY_LEAVES);
        }
        return;
      }
      for (const [name, child] of each) {
        into.set(name, into.has(name) ? (into.get(name) ?? null) : child);
      }
    }
  }

  /** Numbers and YAML 1.1 words such as `on` keep their spelling as keys. */
  #readKey(key: unknown): Tree {
    const { value, source = "" } = isScalar(key) ? key : { value: null };
    const isSpelled =
      (typeof value === "number" && !INFINITE.test(source)) ||
      (typeof value === "boolean" && !TRUTH.test(source));
    return exactKeyOf(key) ?? (isSpelled ? keyOfText(source) : this.read(key));
  }

  #readNumber(node: YamlScalar, value: number, source: string): Tree {
    const at = `line ${this.#lineOf(node)}: `;
    let literal = source.replaceAll("_", "");
    if (LEADING_ZERO.test(literal)) {
      if (this.#version === null) {
        const problem =
          "the number has a leading zero, which YAML 1.1 reads as octal and YAML 1.2 as decimal";
        const advice = "quote it, remove the zero, or write 0o for octal";
        return readInexact(source, at + problem, advice, this.#reading);
      }
      const isOctal = this.#version === "1.1" && !/[89]/u.test(literal);
      literal = isOctal ? literal.replace("0", "0o") : literal;
    }
    // YAML 1.1 also has numbers in base 60, such as 1:30.
    return readNumber(source, at, this.#reading, literal.includes(":") ? String(value) : literal);
  }

  #readScalar(node: YamlScalar): Tree {
    const { value, source = "", tag } = node;
    if (typeof value === "number" && !INFINITE.test(source)) {
      return this.#readNumber(node, value, source);
    }
    if (value instanceof Date) {
      return source;
    }
    if (value instanceof Uint8Array) {
      return this.#readBinary(node, Buffer.from(value), source);
    }
    if (typeof value === "string" && tag === STRING_TAG) {
      const exact = leafOf(Buffer.from(value));
      return Buffer.isBuffer(exact) ? exact : value;
    }
    if (
      value === null ||
      typeof value === "string" ||
      typeof value === "number" ||
      typeof value === "boolean"
    ) {
      return value;
    }
    return this.#reject(node, "this type of value is not supported; write it as a quoted string");
  }

  #readBinary(node: YamlScalar, bytes: Buffer, source: string): Tree {
    const digits = source.replace(/[\s=]+/gu, "");
    return bytes.toString("base64").replace(/=+$/u, "") === digits
      ? bytes
      : this.#reject(node, "the value is not base64");
  }

  #reject(node: unknown, message: string): null {
    const line = this.#lineOf(node);
    const at = line === null ? "" : `line ${line}: `;
    this.#reading.problems.push({ path: "", message: at + message });
    return null;
  }

  #lineOf(node: unknown): number | null {
    const range = typeof node === "object" && node !== null && "range" in node ? node.range : null;
    return Array.isArray(range) ? this.#lines.linePos(Number(range[0])).line : null;
  }
}

/** Decodes a key that export has tagged, so that it is stored unchanged. */
function exactKeyOf(key: unknown): Buffer | null {
  return isScalar(key) && key.tag === STRING_TAG && typeof key.value === "string"
    ? exactKey(key.value)
    : null;
}

function isEmpty(node: unknown): boolean {
  return isScalar(node) && node.value === null && node.source === "" && node.tag === undefined;
}

function isMergeKey(key: unknown): boolean {
  return (
    isScalar(key) && key.type === "PLAIN" && key.source === MERGE_KEY && key.tag !== STRING_TAG
  );
}
