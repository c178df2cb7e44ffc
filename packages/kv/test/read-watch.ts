import type { KvChange, KvWatch } from "../src/index.ts";

/** Reads the next changes of a watch. */
export async function take(watch: KvWatch, count: number): Promise<KvChange[]> {
  const changes: KvChange[] = [];
  while (changes.length < count) {
    const { value } = await watch.next();
    if (value === undefined) {
      throw new Error(`the watch has ended after ${changes.length} changes`);
    }
    changes.push(value);
  }
  return changes;
}

/** Summarizes a change as its revision and `a=1`, `directory/` or `-deleted` for each event. */
export function shortly({ events, revision }: KvChange): readonly unknown[] {
  return [
    revision,
    ...events.map(({ key, node }) =>
      node === null ? `-${key}` : key + (node.kind === "value" ? `=${String(node.value)}` : "/"),
    ),
  ];
}
