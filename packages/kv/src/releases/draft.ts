import type { ValueInput } from "../command/key-field.ts";
import { badValue, malformed, rejection } from "../client/client-check.ts";
import { checkKey } from "../store/byte-key.ts";
import { fromValueJson, toValueJson, type StoredValues, type ValueJson } from "./stored-values.ts";

/**
 * A change of what the next release has. Each takes the place of everything at the key and below it, as a line of a document
 * does that says something else.
 */
export type DraftEdit =
  | { readonly op: "put"; readonly key: string; readonly value: ValueInput }
  /** An empty directory, which is an object without fields. */
  | { readonly op: "mkdir"; readonly key: string }
  | { readonly op: "delete"; readonly key: string };

/** An edit in the draft, with who has made it. */
export interface DraftEntry {
  readonly key: string;
  /** Null for an empty directory, undefined for what is to go. */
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

/** Throws for what is no edit. */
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
      throw malformed("an edit is put, mkdir or delete", key);
  }
}

/** The key without a leading slash. Throws for one that a tree could not have, and for the root. */
export function checkedKey(key: unknown): string {
  if (typeof key !== "string" || !key.isWellFormed()) {
    throw malformed("the key is not well-formed text");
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

/** The draft with one more edit, without those that it makes void. */
export function withEntry(entries: readonly DraftEntry[], next: DraftEntry): DraftEntry[] {
  return [...entries.filter(({ key }) => !isWithin(key, next.key)), next];
}

/** What a release has after the edits, in their order. */
export function applyDraft(base: StoredValues, entries: readonly DraftEntry[]): StoredValues {
  const values = new Map(base);
  for (const { key, value } of entries) {
    for (const held of values.keys()) {
      if (isWithin(held, key) || (value !== undefined && isWithin(key, held))) {
        values.delete(held);
      }
    }
    if (value !== undefined) {
      values.set(key, value);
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
function isWithin(key: string, directory: string): boolean {
  return (
    key.startsWith(directory) && (key.length === directory.length || key[directory.length] === "/")
  );
}
