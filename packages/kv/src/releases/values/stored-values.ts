import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { pace } from "@dt/rpc/internal";
import { overridersOf, withOverriders } from "./overriders.ts";
import { canonicalOf, spelledNumber } from "./spelled-number.ts";
import { typedValue, typeOf, type ValueType } from "./value-type.ts";

const KEYS_PER_STEP = 8192;

/** Values by key, relative to the namespace. Null represents a directory. */
export type StoredValues = ReadonlyMap<string, Buffer | null>;

/** A difference in one key. Undefined means absent, and null means an empty directory. */
export interface ValueChange {
  readonly key: string;
  readonly before: Buffer | null | undefined;
  readonly after: Buffer | null | undefined;
  /** Set if the key is secret, and the values are placeholders. */
  readonly isMasked?: true;
}

/** A value in JSON: a string for valid UTF-8, and base64 otherwise. */
export type ValueJson = string | { readonly base64: string } | null;

export function toValueJson(value: Buffer | null): ValueJson {
  if (value === null) {
    return null;
  }
  return isUtf8(value) ? value.toString("utf8") : { base64: value.toString("base64") };
}

export function fromValueJson(value: ValueJson): Buffer | null {
  if (value === null) {
    return null;
  }
  return typeof value === "string" ? Buffer.from(value) : Buffer.from(value.base64, "base64");
}

/** The shortest form of a `spelledNumber`, or the type of a `typedValue`. Earlier versions ignore what they do not know. */
export type MarkJson = string | { readonly type: ValueType; readonly isBlank?: true };

/** A key and its value in JSON. */
export type EntryJson = readonly [
  key: string,
  value: ValueJson,
  mark?: MarkJson,
  overriders?: readonly string[],
];

export function markOf(value: Buffer | null): [] | [MarkJson] {
  const [canonical, type] = [canonicalOf(value), typeOf(value)];
  if (type === "blank") {
    // 0.6.0 must read it as a null.
    return [{ type: "null", isBlank: true }];
  }
  const typed: [] | [MarkJson] = type === undefined ? [] : [{ type }];
  return canonical === undefined ? typed : [canonical];
}

export function withMark(value: Buffer | null, mark: MarkJson | undefined): Buffer | null {
  if (value === null || !mark) {
    return value;
  }
  return typeof mark === "string"
    ? spelledNumber(String(value), mark)
    : typedValue(value, mark.isBlank ? "blank" : mark.type);
}

export function toJsonEntry([key, value]: readonly [string, Buffer | null]): EntryJson {
  const overriders = overridersOf(value);
  return overriders.length === 0
    ? [key, toValueJson(value), ...markOf(value)]
    : [key, toValueJson(value), markOf(value)[0] ?? "", overriders];
}

export function fromEntries(entries: readonly EntryJson[]): StoredValues {
  return new Map(
    entries.map(([key, json, mark, overriders]) => {
      const value = withMark(fromValueJson(json), mark);
      return [
        key,
        value !== null && Array.isArray(overriders)
          ? withOverriders(value, overriders.map(String))
          : value,
      ];
    }),
  );
}

/** Returns the values in the canonical form for storing and hashing, sorted in tree order. */
export function toEntries(values: StoredValues): EntryJson[] {
  return [...values].toSorted(([a], [b]) => comparePaths(a, b)).map(toJsonEntry);
}

/** Slices of entries as JSON. They are much cheaper to send to a thread than a buffer for each key. */
export type PackedValues = readonly string[];

export async function packValues(values: StoredValues): Promise<PackedValues> {
  const entries = [...values];
  const packed: string[] = [];
  for (let at = 0; at < entries.length; at += KEYS_PER_STEP) {
    await pace(KEYS_PER_STEP);
    const slice = entries.slice(at, at + KEYS_PER_STEP);
    packed.push(JSON.stringify(slice.map(toJsonEntry)));
  }
  return packed;
}

export function unpackValues(packed: PackedValues): StoredValues {
  return fromEntries(packed.flatMap((slice) => JSON.parse(slice) as EntryJson[]));
}

export function hashEntries(entries: readonly EntryJson[]): string {
  return createHash("sha256").update(JSON.stringify(entries)).digest("hex");
}

/** Returns the differences between two sets of values, in tree order. */
export function diffValues(before: StoredValues, after: StoredValues): ValueChange[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .map((key) => ({ key, before: before.get(key), after: after.get(key) }))
    .filter((change) => !isSame(change))
    .toSorted((a, b) => comparePaths(a.key, b.key));
}

/** Like `diffValues` for two namespaces, whose values may have the same bytes but come from different kinds of source. */
export function diffBytes(before: StoredValues, after: StoredValues): ValueChange[] {
  return diffValues(before, after).filter(
    (change) => !(change.before && change.after && change.before.equals(change.after)),
  );
}

/** Whether the values differ, but only in which Spring sources override them. */
export function isReordered(before: StoredValues, after: StoredValues): boolean {
  const changes = diffValues(before, after);
  return changes.length > 0 && changes.every((change) => isSame(change, true));
}

function isSame({ before, after }: ValueChange, ignoresOrder = false): boolean {
  return before instanceof Buffer && after instanceof Buffer
    ? before.equals(after) &&
        canonicalOf(before) === canonicalOf(after) &&
        typeOf(before) === typeOf(after) &&
        (ignoresOrder || isDeepStrictEqual(overridersOf(before), overridersOf(after)))
    : before === after;
}

/** The separator sorts before every other character. */
function comparePaths(a: string, b: string): number {
  const [left, right] = [a.replaceAll("/", "\u0000"), b.replaceAll("/", "\u0000")];
  return left < right ? -1 : Number(left > right);
}
