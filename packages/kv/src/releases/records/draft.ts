import { ANY } from "@dt/codec/internal";
import type { ValueInput } from "../../command/key-field.ts";
import { badValue, malformed, rejection } from "../../client/client-check.ts";
import { checker } from "../../errors.ts";
import { checkKey } from "../../store/byte-key.ts";
import {
  fromValueJson,
  markOf,
  toValueJson,
  withMark,
  type MarkJson,
  type StoredValues,
  type ValueJson,
} from "../values/stored-values.ts";
import { overridersOf, propertyOf, withOverriders } from "../values/overriders.ts";
import { isNull, typedValue, typeOf } from "../values/value-type.ts";

/** An edit of the next release. Each edit replaces the key and everything below it. */
export type DraftEdit =
  | { readonly op: "put"; readonly key: string; readonly value: ValueInput }
  /** Creates an empty directory, which represents an empty object. */
  | { readonly op: "mkdir"; readonly key: string }
  | { readonly op: "delete"; readonly key: string };

/** An edit in the draft, with its author. */
export interface DraftEntry {
  readonly key: string;
  /** Null for an empty directory, undefined for a deletion. */
  readonly value: Buffer | null | undefined;
  readonly author: string;
  /** Milliseconds since the epoch. */
  readonly timeMs: number;
}

export interface DraftEntryJson {
  readonly key: string;
  readonly value?: ValueJson;
  readonly mark?: MarkJson;
  readonly author: string;
  readonly timeMs: number;
}

/** Throws if the edit is invalid. */
export function toEntry(edit: DraftEdit, author: string, timeMs: number): DraftEntry {
  checker.checkOptions<object>(edit, { op: ANY, key: ANY, value: ANY });
  const key = checkedKey(edit.key);
  switch (edit.op) {
    case "put": {
      const error = badValue(key, edit.value);
      if (error !== null) {
        throw error;
      }
      const [mark] = markOf(edit.value instanceof Buffer ? edit.value : null);
      return { key, value: withMark(Buffer.from(edit.value as string), mark), author, timeMs };
    }
    case "mkdir":
      return { key, value: null, author, timeMs };
    case "delete":
      return { key, value: undefined, author, timeMs };
    default:
      throw malformed('the op of an edit must be "put", "mkdir" or "delete"', key);
  }
}

/** Returns the key without a leading slash. Throws for an invalid key and for the root. */
export function checkedKey(key: unknown): string {
  if (typeof key !== "string" || !key.isWellFormed()) {
    throw malformed("the key must be a well-formed string");
  }
  const name = key.startsWith("/") ? key.slice(1) : key;
  const bytes = Buffer.from(name);
  const problem = checkKey(bytes, 0, bytes.length);
  if (problem !== 0) {
    throw rejection(problem, key);
  }
  if (name === "") {
    throw malformed("the key is empty");
  }
  return name;
}

/** Appends edits to the draft and drops the edits that they supersede. */
export function withEntry(
  entries: readonly DraftEntry[],
  next: DraftEntry | readonly DraftEntry[],
): DraftEntry[] {
  const later = new Set<string>();
  return [entries, next]
    .flat()
    .toReversed()
    .filter(({ key }) => {
      const isKept = !pathsTo(key).some((path) => later.has(path));
      later.add(key);
      return isKept;
    })
    .toReversed();
}

/** Applies the edits in order to the values of a release. */
export function applyDraft(base: StoredValues, entries: readonly DraftEntry[]): StoredValues {
  if (entries.length === 0) {
    return new Map(base);
  }
  // An edit replaces everything below its key, and a new value also replaces a value above it.
  const [edited, parents] = [new Set<string>(), new Set<string>()];
  const isKept = (key: string): boolean =>
    !parents.has(key) && !pathsTo(key).some((path) => edited.has(path));
  const added: [string, Buffer | null][] = [];
  for (const { key, value } of entries.toReversed()) {
    if (value !== undefined) {
      if (isKept(key)) {
        added.push([key, inheritType(value, base.get(key))]);
      }
      pathsTo(key).forEach((path) => parents.add(path));
    }
    edited.add(key);
  }
  const values = new Map([...[...base].filter(([key]) => isKept(key)), ...added.toReversed()]);
  const deleted = [...base.keys()].filter((key) => !values.has(key));
  markSpellings(values, [...deleted, ...added.map(([key]) => key).toReversed()]);
  return values;
}

/** Of two spellings, such as `db.pool` and `db/pool`, readers get the one that was edited last. Deleting it restores the other. */
function markSpellings(values: Map<string, Buffer | null>, edited: readonly string[]): void {
  const latest = new Map(edited.map((key) => [propertyOf(key), key]));
  for (const [key, value] of values) {
    const last = latest.get(propertyOf(key)) ?? key;
    if (last !== key && value !== null) {
      const others = overridersOf(value).filter((source) => source !== "");
      values.set(key, withOverriders(value, values.get(last) ? [""] : others));
    }
  }
}

/** An edited variable keeps the spelling of its name, and an edited property remains text. */
function inheritType(value: Buffer | null, old: Buffer | null | undefined): Buffer | null {
  const type = typeOf(old);
  const isOwn = value === null || markOf(value).length > 0;
  return isOwn || type === undefined || isNull(old) ? value : typedValue(value, type);
}

/** Returns the key and its parents. */
function pathsTo(key: string): string[] {
  const paths = [key];
  for (let at = key.indexOf("/"); at >= 0; at = key.indexOf("/", at + 1)) {
    paths.push(key.slice(0, at));
  }
  return paths;
}

export function toEntryJson({ value, ...entry }: DraftEntry): DraftEntryJson {
  const [mark] = markOf(value ?? null);
  return value === undefined
    ? entry
    : { ...entry, value: toValueJson(value), ...(mark && { mark }) };
}

export function fromEntryJson({ value, mark, ...entry }: DraftEntryJson): DraftEntry {
  return {
    ...entry,
    value: value === undefined ? undefined : withMark(fromValueJson(value), mark),
  };
}
