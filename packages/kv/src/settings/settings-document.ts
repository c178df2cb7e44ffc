import { isUtf8 } from "node:buffer";
import { isRecord } from "@dt/codec/internal";
import { pace } from "@dt/rpc/internal";
import { addNode, listOf, unpadded, type Branch } from "../document/branch.ts";
import { indexOf, nameOf, unescapeSegment } from "../document/key-segment.ts";
import { decodeLeaf, unquote } from "../document/leaf-text.ts";
import { parsePlain } from "../document/scalar-text.ts";
import { canonicalOf } from "../releases/values/spelled-number.ts";
import type { StoredValues } from "../releases/values/stored-values.ts";
import { typeOf } from "../releases/values/value-type.ts";

/** A value with two possible interpretations. The schema decides between them. */
interface Leaf {
  readonly value: unknown;
  readonly other: unknown;
}

type Part = Branch<Leaf> | Leaf;

const KEYS_PER_STEP = 4096;
const NON_ASCII_ESCAPE = /%[89A-F][\dA-F]/u;
/** A number in JSON or YAML, such as `-1e3`, `+1`, `.5` and `0x1F`. */
const NUMBER = /^(?:[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?|0x[\da-fA-F]+|0o[0-7]+)$/u;
/** Numbers that remain strings: the writers would lose the sign of -0, and parsing a very long integer is slow. */
const KEPT_AS_TEXT = /^(?:-0$|-?\d{302})/u;

/**
 * Rebuilds the document that `dt kv import` stored. A directory becomes an object, or an array if its
 * names are all `@0`, `@1` and so on. The values are the result of `mergeValues`.
 */
export class SettingsDocument {
  #root: Branch<Leaf>;
  readonly #unlisted: Branch<Leaf>;

  /**
   * With `prefersSpelling`, a `spelledNumber` is a string unless the schema rejects that. The names of `unlisted` that
   * `values` lacks become properties that are not enumerable, so only a schema that names them sees them.
   */
  constructor(
    values: StoredValues,
    prefersSpelling: boolean = false,
    unlisted: StoredValues = new Map(),
  ) {
    const read = prefersSpelling ? readLeaf : typed(readLeaf);
    this.#root = addValues(new Map(), values, read);
    this.#unlisted = addValues(new Map(), unlisted, read);
  }

  /** Reads the values with `readExactLeaf`. A node calls this, so a large namespace takes several turns. */
  static async exact(values: StoredValues): Promise<SettingsDocument> {
    const root: Branch<Leaf> = new Map();
    const entries = [...values];
    for (let at = 0; at < entries.length; at += KEYS_PER_STEP) {
      addValues(root, entries.slice(at, at + KEYS_PER_STEP), typed(readExactLeaf));
      await pace(2 * KEYS_PER_STEP);
    }
    const document = new SettingsDocument(new Map());
    document.#root = root;
    return document;
  }

  /** Returns the document as a plain object. Values at the paths in `others` use their alternative interpretation. */
  toObject(others: readonly (readonly PropertyKey[])[] = []): unknown {
    const paths = new Set(others.map(joinPath));
    const document = toPlain(this.#root, "", paths) as object;
    addUnlisted(document, toPlain(this.#unlisted, "", paths) as object);
    return document;
  }
}

function addValues(
  root: Branch<Leaf>,
  values: Iterable<[string, Buffer | null]>,
  read: (bytes: Buffer) => Leaf,
): Branch<Leaf> {
  for (const [key, value] of values) {
    addNode(root, key, value === null ? null : read(value));
  }
  return root;
}

function addUnlisted(section: object, unlisted: object): void {
  for (const [name, value] of Object.entries(unlisted)) {
    if (!(name in section)) {
      Object.defineProperty(section, name, { value, writable: true, configurable: true });
    } else if (Object.hasOwn(section, name)) {
      const own: unknown = Reflect.get(section, name);
      if (isRecord(own) && isRecord(value) && !Buffer.isBuffer(own)) {
        addUnlisted(own, value);
      }
    }
  }
}

function toPlain(node: Part, path: string, others: ReadonlySet<string>): unknown {
  if (!(node instanceof Map)) {
    return others.size > 0 && others.has(path) ? node.other : node.value;
  }
  const below = (name: string, child: Part): unknown => toPlain(child, `${path}\0${name}`, others);
  const items = listOf(node);
  if (items !== null) {
    return items.map((child, index) => below(String(index), child));
  }
  let taken: Set<string> | undefined;
  return Object.fromEntries(
    [...node].map(([segment, child]) => {
      let name = nameOf(segment);
      const decoded = decodedName(segment);
      if (decoded !== name) {
        taken ??= new Set(Array.from(node.keys(), nameOf));
        name = taken.has(decoded) ? name : decoded;
        taken.add(name);
      }
      return [name, below(name, child)];
    }),
  );
}

/** Like `nameOf`, but also decodes the ASCII escapes that an import does not write, such as those of `encodeURIComponent`. */
function decodedName(segment: string): string {
  const name = nameOf(segment);
  return name === segment && segment.includes("%") && !NON_ASCII_ESCAPE.test(segment)
    ? unescapeSegment(segment)
    : name;
}

/** Returns the possible paths of a stored value and the texts of its interpretations, as a validator sees them. */
export function describeLeaf(key: string, value: Buffer): { path: string; texts: string[] }[] {
  const segments = key.split("/");
  const paths = new Set([
    segments.map((segment) => indexOf(segment) ?? nameOf(segment)).join("/"),
    segments.map((segment) => indexOf(unpadded(segment)) ?? decodedName(segment)).join("/"),
  ]);
  const { other } = readLeaf(value);
  const texts = [
    unquote(value.toString("utf8")),
    ...(typeof other === "number" ? [String(other)] : []),
  ];
  return Array.from(paths, (path) => ({ path, texts }));
}

function joinPath(path: readonly PropertyKey[]): string {
  return path.map((part) => `\0${String(part)}`).join("");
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
  const leaf = decodeLeaf(text);
  const isText = typeof leaf === "string" || typeof leaf === "number";
  const value = isText ? unquote(text) : leaf;
  // A text is a number or a boolean if the application's schema allows that, because the conversion loses nothing.
  return typeOf(bytes) === "text" && typeof value !== "boolean"
    ? { value: text, other: value }
    : { value, other: text };
}

/** Like `readLeaf`, but large integers and infinities are numbers, and quotes that an import did not add are kept. */
function readExactLeaf(bytes: Buffer): Leaf {
  const leaf = readLeaf(bytes);
  if (Buffer.isBuffer(leaf.value)) {
    return leaf;
  }
  const text = bytes.toString("utf8");
  const plain = KEPT_AS_TEXT.test(text) ? undefined : parsePlain(text);
  if (typeOf(bytes) === "text") {
    return { value: text, other: plain ?? (leaf.value === text ? leaf.other : leaf.value) };
  }
  if (plain !== undefined) {
    return { value: plain, other: text };
  }
  if (typeof leaf.value !== "string" || leaf.value === text) {
    return leaf;
  }
  const inner = leaf.value;
  const needsQuotes =
    inner === "-0" || unquote(inner) !== inner || readExactLeaf(Buffer.from(inner)).value !== inner;
  return needsQuotes ? leaf : { value: text, other: inner };
}
