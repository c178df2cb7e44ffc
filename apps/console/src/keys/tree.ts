import { ApiError, ask, urlFor } from "../api/client.ts";
import type { Entry, KeyView } from "../api/responses.ts";

export type Content = Pick<Entry, "value" | "valueBase64">;

export const CONFIG_STORE = "config";

/** Returns the store that the page's address selects. */
export function currentStore(): string {
  return new URLSearchParams(location.hash.split("?")[1]).get("store") ?? CONFIG_STORE;
}

/** Returns a URL for the current store. */
export function urlOf(path: string, parameters: Readonly<Record<string, string>> = {}): string {
  return `${path}?${new URLSearchParams({ store: currentStore(), ...parameters }).toString()}`;
}

/** Returns a URL for a key of the current store. */
export function keyUrl(
  path: string,
  key: string,
  parameters: Readonly<Record<string, string>>,
): string {
  return urlFor(path, key, { store: currentStore(), ...parameters });
}

/** Reads a key as of a revision. Every replica that has the revision returns the same. */
export function readKeyAt(key: string, revision: number, isStale: boolean): Promise<Entry> {
  return ask(keyUrl("/v1/kv/", key, { revision: String(revision), stale: String(isStale) }));
}

/** Reads the last value of a deleted key. Null if none is retained. */
export async function readLastVersion(key: string): Promise<Entry | null> {
  return (await ask<Pick<KeyView, "entry">>(keyUrl("/console/browse", key, { past: "" }))).entry;
}

/** Writes a key only if it was last modified at `modRevision`, which is 0 for a new key. The key keeps its lease. */
export async function writeKey(
  { key, modRevision, lease }: Pick<Entry, "key" | "modRevision" | "lease">,
  content: Content,
): Promise<void> {
  if (lease === undefined) {
    const url = keyUrl("/v1/kv/", key, { ifRevision: String(modRevision) });
    const body =
      content.value ??
      Uint8Array.from(atob(content.valueBase64 ?? ""), (byte) => byte.charCodeAt(0));
    await ask(url, { method: "PUT", body });
    return;
  }
  const put = { op: "put", key, value: content.value, valueBase64: content.valueBase64, lease };
  await runIf([{ key, modRevision }], put, `${key} has changed or expired`);
}

/** Deletes a key or a directory, unless it was written after `revision`. */
export function deleteKey(key: string, isDirectory: boolean, revision: number): Promise<void> {
  const targets = isDirectory ? [{ key }, { prefix: `${key}/` }] : [{ key }];
  return runIf(
    targets.map((target) => ({ ...target, is: "<", modRevision: revision + 1 })),
    { op: "delete", key, recursive: isDirectory },
    `someone has written to ${key} meanwhile, so nothing was deleted`,
  );
}

async function runIf(
  compare: readonly object[],
  operation: object,
  otherwise: string,
): Promise<void> {
  const body = JSON.stringify({ compare, success: [operation] });
  const result = await ask<{ readonly isSuccess: boolean }>(urlOf("/v1/txn"), {
    method: "POST",
    body,
  });
  if (!result.isSuccess) {
    throw new ApiError(409, "DT_HTTP_CHANGED", otherwise);
  }
}

/** Splits a key after each slash, except after a leading one. */
export function segmentsOf(key: string): string[] {
  return key === "" ? [] : key.split(/(?<=.\/)/su);
}

/** Returns the directory of these segments, or their prefix in a flat store. */
export function joinSegments(segments: readonly string[], isFlat: boolean): string {
  return segments.join("").slice(0, isFlat ? undefined : -1);
}

export function timeOf(time: string | number): string {
  return new Date(time).toLocaleString();
}

/** Returns the console's URL for a key. */
export function routeOf(key: string, store: string = currentStore()): string {
  const query = store === CONFIG_STORE ? "" : `?store=${encodeURIComponent(store)}`;
  return `#/keys/${encodeURIComponent(key)}${query}`;
}
