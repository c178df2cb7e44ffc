import type { KvClient, KvNode } from "@dt/kv";
import { listPages } from "../list-pages.ts";

/** A key and its descendants at one revision, in tree order. */
export interface TreeState {
  readonly revision: number;
  readonly nodes: ReadonlyMap<string, KvNode>;
}

/** `revision` defaults to the current revision. */
export async function readState(
  tree: KvClient,
  key: string,
  revision?: number,
): Promise<TreeState> {
  const nodes = new Map<string, KvNode>();
  const at = revision ?? (await tree.count("")).revision;
  // Nothing has been written yet.
  const options = at === 0 ? {} : { revision: at };
  const node = await tree.get(key, options);
  if (node !== null && key !== "") {
    nodes.set(key, node);
  }
  if (node?.kind === "directory") {
    const read = (page: object) => tree.list(key, { ...page, ...options });
    for await (const { entries } of listPages(read, { recursive: true })) {
      entries.forEach((entry) => nodes.set(entry.key, entry.node));
    }
  }
  return { revision: at, nodes };
}
