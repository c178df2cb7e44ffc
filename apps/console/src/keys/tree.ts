import { ask, keyPath } from "../api/client.ts";

export interface Entry {
  readonly key: string;
  readonly kind: "value" | "directory";
  /** A value has exactly one of these two fields. */
  readonly value?: string;
  readonly valueBase64?: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly createdAt: string;
  readonly updatedAt: string;
  readonly lease?: string;
}

export interface Page {
  readonly entries: readonly Pick<Entry, "key" | "kind">[];
  readonly hasMore: boolean;
}

export interface Listing {
  readonly startAfter: string;
  readonly limit: number;
  /** Include subdirectories. Default false. */
  readonly recursive?: boolean;
}

export function listKeys(directory: string, listing: Listing): Promise<Page> {
  const { startAfter, limit, recursive = false } = listing;
  const after = startAfter === "" ? "" : `&startAfter=${encodeURIComponent(startAfter)}`;
  const depth = recursive ? "&recursive" : "";
  return ask(`/v1/list/${keyPath(directory)}?keysOnly&limit=${limit}${after}${depth}`);
}

export function readKey(key: string): Promise<Entry> {
  return ask(`/v1/kv/${keyPath(key)}`);
}

/** Reads a key as of a revision. */
export function readKeyAt(key: string, revision: number): Promise<Entry> {
  return ask(`/v1/kv/${keyPath(key)}?revision=${revision}`);
}

/** Writes a key only if it was last modified at `ifRevision`, which is 0 for a new key. */
export function writeKey(key: string, body: string, ifRevision: number): Promise<unknown> {
  return ask(`/v1/kv/${keyPath(key)}?ifRevision=${ifRevision}`, { method: "PUT", body });
}

export function deleteKey(key: string, isDirectory: boolean): Promise<unknown> {
  return ask(`/v1/kv/${keyPath(key)}${isDirectory ? "?recursive" : ""}`, { method: "DELETE" });
}

export function nameOf(key: string): string {
  return key.slice(key.lastIndexOf("/") + 1);
}

export function parentOf(key: string): string {
  return key.slice(0, Math.max(0, key.lastIndexOf("/")));
}

export function timeOf(text: string): string {
  return new Date(text).toLocaleString();
}

/** Returns the console's URL for a key. */
export function routeOf(key: string): string {
  return `#/keys/${encodeURIComponent(key)}`;
}
