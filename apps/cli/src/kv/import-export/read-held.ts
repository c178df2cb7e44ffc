import type { KvClient, KvNode } from "@dt/kv";
import { isItemKey, type DocumentShape } from "./document-shape.ts";
import { isDenied, parentsOf } from "../leased-keys.ts";
import { listPages } from "../list-pages.ts";

const LISTS_IN_FLIGHT = 64;

/**
 * Reads the stored keys at and below `prefix`, each directory before its contents. Unless `isWhole`, skips the
 * directories that the document does not touch, which may be large or belong to other users.
 */
export async function readHeld(
  store: KvClient,
  prefix: string,
  { directories, lists, values }: DocumentShape,
  isWhole: boolean,
): Promise<Map<string, KvNode>> {
  const held = new Map<string, KvNode>();
  const isMap = (key: string): boolean =>
    !isWhole && (key === "" || directories.has(key)) && !lists.has(key);
  const isTouched = (key: string): boolean =>
    directories.has(key) || values.has(key) || isItemKey(key);

  /** Returns the subdirectories that remain to be listed. */
  const list = async (directory: string): Promise<string[]> => {
    const recursive = !isMap(directory);
    const next: string[] = [];
    for await (const { entries } of listPages((page) => store.list(directory, page), {
      recursive,
    })) {
      for (const { key, node } of entries) {
        held.set(key, node);
        if (!recursive && node.kind === "directory" && isTouched(key)) {
          next.push(key);
        }
      }
    }
    return next;
  };

  /** Returns the topmost stored directories that the user may read. */
  const enter = async (key: string): Promise<string[]> => {
    try {
      const node = await store.get(key);
      if (node !== null && key !== "") {
        held.set(key, node);
      }
      return node?.kind === "directory" ? [key] : [];
    } catch (error) {
      if (!isDenied(error) || !isMap(key)) {
        throw error;
      }
      const roots: string[] = [];
      for (const child of [...directories, ...values]) {
        if ((parentsOf(child)[0] ?? "") === key) {
          roots.push(...(await enter(child)));
        }
      }
      return roots;
    }
  };

  for (let left = await enter(prefix); left.length > 0;) {
    const found = await Promise.all(left.splice(0, LISTS_IN_FLIGHT).map(list));
    left = left.concat(found.flat());
  }
  return held;
}
