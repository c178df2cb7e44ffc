import { KvError, type KvEvent } from "@dt/kv";
import type { Store, StoreWatch } from "./store.ts";

export interface PastEvent extends KvEvent {
  readonly revision: number;
}

/** Yields the retained history of a key or directory up to the revision `last`, oldest first. */
export async function* pastEvents(
  tree: Store,
  key: string,
  recursive: boolean,
  last: number,
): AsyncGenerator<PastEvent> {
  const watch = await watchFromBegin(tree, key, recursive);
  try {
    for await (const { revision, events } of watch) {
      if (revision <= last) {
        yield* events.map((event) => ({ ...event, revision }));
      }
      // A bookmark arrives once the watch has caught up.
      if (revision >= last) {
        break;
      }
    }
  } finally {
    watch.close();
  }
}

async function watchFromBegin(tree: Store, key: string, recursive: boolean): Promise<StoreWatch> {
  for (let from = 1; ;) {
    try {
      return await tree.watch(key, { recursive, from, bookmarks: true });
    } catch (error) {
      const { oldestRevision = 0 } =
        error instanceof KvError ? { oldestRevision: 0, ...error.fault } : {};
      if (oldestRevision <= from) {
        throw error;
      }
      from = oldestRevision;
    }
  }
}
