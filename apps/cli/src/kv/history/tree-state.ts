import type { KvClient, KvNode } from "@dt/kv";
import type { Store } from "@dt/server/internal";
import { LastHeader } from "../last-header.ts";
import { listPages } from "../list-pages.ts";

/** A key and its descendants at one revision, in tree order. */
export interface TreeState {
  readonly revision: number;
  readonly nodes: ReadonlyMap<string, KvNode>;
}

/** Returns the tree's revision. Needs read permission only on `key`. */
export async function currentRevision(tree: Store, key: string): Promise<number> {
  const last = new LastHeader();
  await tree.get(key, last);
  return last.header?.revision ?? (await tree.listKeys("", { limit: 1 })).revision;
}

/** `revision` defaults to the current revision. */
export async function readState(
  tree: KvClient,
  key: string,
  revision?: number,
): Promise<TreeState> {
  const nodes = new Map<string, KvNode>();
  const at = revision ?? (await currentRevision(tree, key));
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
