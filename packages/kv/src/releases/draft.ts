import type { ValueInput } from "../command/key-field.ts";
import { badValue, malformed, rejection } from "../client/client-check.ts";
import { checkKey } from "../store/byte-key.ts";
import { fromValueJson, toValueJson, type StoredValues, type ValueJson } from "./stored-values.ts";
import { typedValue, typeOf } from "./value-type.ts";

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
  readonly author: string;
  readonly timeMs: number;
}

/** Throws if the edit is invalid. */
export function toEntry(edit: DraftEdit, author: string, timeMs: number): DraftEntry {
  const key = checkedKey(edit.key);
  switch (edit.op) {
    case "put": {
      const error = badValue(key, edit.value);
      if (error !== null) {
        throw error;
      }
      return { key, value: Buffer.from(edit.value as string), author, timeMs };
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

/** Appends an edit to the draft and drops the edits that it supersedes. */
export function withEntry(entries: readonly DraftEntry[], next: DraftEntry): DraftEntry[] {
  return [...entries.filter(({ key }) => !isWithin(key, next.key)), next];
}

/** Applies the edits in order to the values of a release. */
export function applyDraft(base: StoredValues, entries: readonly DraftEntry[]): StoredValues {
  const values = new Map(base);
  for (const { key, value } of entries) {
    for (const held of values.keys()) {
      if (isWithin(held, key) || (value !== undefined && isWithin(key, held))) {
        values.delete(held);
      }
    }
    if (value !== undefined) {
      // An edited variable keeps the spelling of its name, and an edited property remains text.
      const type = typeOf(base.get(key));
      values.set(
        key,
        value === null || type === undefined || type === "null" ? value : typedValue(value, type),
      );
    }
  }
  return values;
}

export function toEntryJson({ value, ...entry }: DraftEntry): DraftEntryJson {
  return value === undefined ? entry : { ...entry, value: toValueJson(value) };
}

export function fromEntryJson({ value, ...entry }: DraftEntryJson): DraftEntry {
  return { ...entry, value: value === undefined ? undefined : fromValueJson(value) };
}

/** Whether `key` is `directory` or below it. */
export function isWithin(key: string, directory: string): boolean {
  return (
    key.startsWith(directory) && (key.length === directory.length || key[directory.length] === "/")
  );
}
