import { isUtf8 } from "node:buffer";
import { setImmediate as nextTurn } from "node:timers/promises";
import { canonicalOf } from "../releases/spelled-number.ts";
import type { StoredValues } from "../releases/stored-values.ts";

/** A value with two possible interpretations. The schema decides between them. */
interface Leaf {
  readonly value: unknown;
  readonly other: unknown;
}

type Branch = Map<string, Branch | Leaf>;

const KEYS_PER_TURN = 4096;
const LIST_ITEM = /^@\d+$/u;
/** A number in JSON or YAML, such as `-1e3`, `+1`, `.5` and `0x1F`. */
const NUMBER = /^(?:[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?|0x[\da-fA-F]+|0o[0-7]+)$/u;
const LONG_INTEGER = /^-?[1-9]\d{15,300}$/u;
const NOT_FINITE: ReadonlyMap<string, number> = new Map([
  [".inf", Infinity],
  ["-.inf", -Infinity],
  [".nan", Number.NaN],
]);
const ESCAPE = /%([0-9A-F]{2})/gu;

/**
 * Rebuilds the document that `dt kv import` stored. A directory becomes an object, or an array if its
 * names are all `@0`, `@1` and so on. If several namespaces define a key, the last one wins.
 * Objects are merged, and a list is replaced whole.
 */
export class SettingsDocument {
  #root: Branch | Leaf;

  /** With `prefersSpelling`, a `spelledNumber` is a string unless the schema rejects that. */
  constructor(layers: readonly StoredValues[], prefersSpelling: boolean = false) {
    const read = prefersSpelling ? readLeaf : typed(readLeaf);
    this.#root = layers
      .filter(({ size }) => size > 0)
      .map((values) => addValues(new Map(), values, read))
      .reduce<Branch | Leaf>(overlay, new Map());
  }

  /** Reads one namespace with `readExactLeaf`. A node calls this, so a large namespace takes several turns. */
  static async exact(values: StoredValues): Promise<SettingsDocument> {
    const root: Branch = new Map();
    const entries = [...values];
    for (let at = 0; at < entries.length; at += KEYS_PER_TURN) {
      addValues(root, entries.slice(at, at + KEYS_PER_TURN), typed(readExactLeaf));
      await nextTurn();
    }
    const document = new SettingsDocument([]);
    document.#root = root;
    return document;
  }

  /** Returns the document as a plain object. Values at the paths in `others` use their alternative interpretation. */
  toObject(others: readonly (readonly PropertyKey[])[] = []): unknown {
    return toPlain(this.#root, "", new Set(others.map(joinPath)));
  }
}

function addValues(
  root: Branch,
  values: Iterable<[string, Buffer | null]>,
  read: (bytes: Buffer) => Leaf,
): Branch {
  for (const [key, value] of values) {
    const segments = key.split("/");
    const name = segments.pop() ?? "";
    const branch = segments.reduce(branchAt, root);
    if (value === null) {
      branchAt(branch, name);
    } else {
      branch.set(name, read(value));
    }
  }
  return root;
}

/** Merges `upper` into `lower` if both are objects. Otherwise `upper` wins. */
function overlay(lower: Branch | Leaf | undefined, upper: Branch | Leaf): Branch | Leaf {
  if (!(lower instanceof Map && upper instanceof Map) || isList(lower) || isList(upper)) {
    return upper;
  }
  for (const [name, child] of upper) {
    lower.set(name, overlay(lower.get(name), child));
  }
  return lower;
}

function isList(branch: Branch): boolean {
  return branch.size > 0 && [...branch.keys()].every((name) => LIST_ITEM.test(name));
}

/** Returns the branch at `segment`, and creates it if necessary. */
function branchAt(branch: Branch, segment: string): Branch {
  const child = branch.get(segment);
  if (child instanceof Map) {
    return child;
  }
  const made: Branch = new Map();
  branch.set(segment, made);
  return made;
}

function toPlain(node: Branch | Leaf, path: string, others: ReadonlySet<string>): unknown {
  if (!(node instanceof Map)) {
    return others.size > 0 && others.has(path) ? node.other : node.value;
  }
  const below = (name: string, child: Branch | Leaf): unknown =>
    toPlain(child, `${path}\0${name}`, others);
  if (isList(node)) {
    const items = [...node].map(([name, child]) => [Number(name.slice(1)), child] as const);
    return items
      .toSorted(([a], [b]) => a - b)
      .map(([, child], index) => below(String(index), child));
  }
  return Object.fromEntries(
    [...node].map(([segment, child]) => {
      const name = decodeName(segment);
      return [name, below(name, child)];
    }),
  );
}

/** Returns the path of a stored value and the texts of its interpretations, as a validator sees them. */
export function describeLeaf(key: string, value: Buffer): { path: string; texts: string[] } {
  const names = key
    .split("/")
    .map((name) => (LIST_ITEM.test(name) ? name.slice(1) : decodeName(name)));
  const { other } = readLeaf(value);
  const texts = [
    unquote(value.toString("utf8")),
    ...(typeof other === "number" ? [String(other)] : []),
  ];
  return { path: names.join("/"), texts };
}

function joinPath(path: readonly PropertyKey[]): string {
  return path.map((part) => `\0${String(part)}`).join("");
}

/** The import escapes characters that are invalid or ambiguous in a key. */
function decodeName(segment: string): string {
  return segment === "%"
    ? ""
    : segment.replace(ESCAPE, (_, digits: string) => String.fromCharCode(parseInt(digits, 16)));
}

/** Makes `read` return a `spelledNumber` as a number, with its spelling as the alternative. */
function typed(read: (bytes: Buffer) => Leaf): (bytes: Buffer) => Leaf {
  return (bytes) => {
    const canonical = canonicalOf(bytes);
    return canonical === undefined
      ? read(bytes)
      : { value: read(Buffer.from(canonical)).value, other: bytes.toString("utf8") };
  };
}

/** Parses a value as `dt kv export` does, and adds the alternative that a schema may expect. */
function readLeaf(bytes: Buffer): Leaf {
  if (!isUtf8(bytes)) {
    return { value: bytes, other: bytes };
  }
  const text = bytes.toString("utf8");
  const canonical = canonicalOf(bytes);
  if (canonical !== undefined || NUMBER.test(text)) {
    const number = Number(canonical ?? text);
    // Values such as 1.10, 007 and very long numbers would lose digits as numbers.
    return String(number) === text
      ? { value: number, other: text }
      : { value: text, other: number };
  }
  switch (text) {
    case "true":
    case "false":
      return { value: text === "true", other: text };
    case "null":
      return { value: null, other: text };
    case "[]":
      return { value: [], other: text };
    default:
      return { value: unquote(text), other: text };
  }
}

/** Like `readLeaf`, but large integers and infinities are numbers, and quotes that an import did not add are kept. */
function readExactLeaf(bytes: Buffer): Leaf {
  const leaf = readLeaf(bytes);
  if (Buffer.isBuffer(leaf.value)) {
    return leaf;
  }
  const text = bytes.toString("utf8");
  if (LONG_INTEGER.test(text) && !Number.isSafeInteger(Number(text))) {
    return { value: BigInt(text), other: text };
  }
  if (typeof leaf.value !== "string" || leaf.value === text) {
    return NOT_FINITE.has(text) ? { value: NOT_FINITE.get(text), other: text } : leaf;
  }
  const inner = leaf.value;
  const needsQuotes =
    inner === "-0" || unquote(inner) !== inner || readExactLeaf(Buffer.from(inner)).value !== inner;
  return needsQuotes ? leaf : { value: text, other: inner };
}

/** An ambiguous string is stored in quotes. */
function unquote(text: string): string {
  if (text.startsWith('"')) {
    try {
      const value: unknown = JSON.parse(text);
      return typeof value === "string" ? value : text;
    } catch {
      // The quotes are part of the value.
    }
  }
  return text;
}
