import { RaftClient } from "@dt/raft";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { KvClient, type KvChange, type KvWatch, type WatchOptions } from "../../src/index.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "../kv-cluster.ts";

/** More than one turn broadcasts, so each stream reads such a write from the history. */
const MANY_KEYS = 1100;

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(1);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  // A successful watch shows that the history is enabled.
  (await kv.watch("")).close();
});

afterAll(() => cluster.close());

type Step =
  | { readonly kind: "put"; readonly key: string; readonly bytes: number }
  | { readonly kind: "fill" | "clear"; readonly directory: string }
  | { readonly kind: "watch"; readonly directory: string; readonly back: number }
  | { readonly kind: "state"; readonly directory: string };

const directory = fc.constantFrom("a", "b", "a/in");
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("put" as const),
      key: fc.tuple(directory, fc.nat(5)).map(([where, i]) => `${where}/${i}`),
      bytes: fc.constantFrom(1, 100, 5000),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constantFrom("fill" as const, "clear" as const), directory }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant("watch" as const), directory, back: fc.nat(8) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("state" as const), directory }) },
);

/** A large write after small ones that a blocked client could not receive. */
const PUT_OFF: Step[] = [
  { kind: "fill", directory: "b" },
  { kind: "watch", directory: "a", back: 0 },
  { kind: "put", key: "a/0", bytes: 1 },
  { kind: "put", key: "a/0", bytes: 1 },
  { kind: "put", key: "a/0", bytes: 1 },
  { kind: "clear", directory: "b" },
  { kind: "state", directory: "a" },
];

interface Begun {
  readonly watch: KvWatch;
  readonly directory: string;
  readonly options: WatchOptions;
}

/** The changes up to `last`, without bookmarks. */
async function read(watch: KvWatch, last: number): Promise<KvChange[]> {
  const changes: KvChange[] = [];
  for await (const change of watch) {
    changes.push(change);
    if (change.revision >= last) {
      break;
    }
  }
  return changes;
}

/** The part of a change that is about a directory. */
function within(changes: readonly KvChange[], where: string): KvChange[] {
  return changes.flatMap((change) => {
    const events = change.events.filter(({ key }) => key === where || key.startsWith(`${where}/`));
    return events.length === 0 ? [] : [{ ...change, events }];
  });
}

/** Returns the values that result from a state and the changes after it. */
function treeOf(changes: readonly KvChange[]): Map<string, number> {
  const tree = new Map<string, number>();
  for (const { key, node } of changes.flatMap(({ events }) => events)) {
    tree.delete(key);
    if (node !== null) {
      tree.set(key, node.modRevision);
    }
  }
  return tree;
}

it("watches see every write for any window size and start revision", async () => {
  const [{ host, port } = { host: "", port: 0 }] = cluster.addresses;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 25 }), async (steps) => {
      await using raft = new RaftClient({
        endpoints: [{ host, port }],
        rpc: { streamWindowBytes: 1024, streamWindowMessages: 2 },
      });
      const narrow = new KvClient(raft, { groupId: GROUP_ID });
      const first = await kv.put("begin", "");
      const begun: Begun[] = [];
      const begin = async (where: string, options: WatchOptions): Promise<void> => {
        const watch = await narrow.watch(where, { recursive: true, ...options });
        begun.push({ watch, directory: where, options });
      };
      let revision = first;
      const writes: Promise<unknown>[] = [];
      for (const each of steps) {
        if (each.kind === "put") {
          writes.push(kv.put(each.key, "x".repeat(each.bytes)));
        } else if (each.kind === "clear") {
          writes.push(kv.delete(each.directory, { recursive: true }));
        } else if (each.kind === "fill") {
          const keys = Array.from({ length: MANY_KEYS }, (_, i) => `${each.directory}/many/${i}`);
          for (let at = 0; at < MANY_KEYS; at += 1000) {
            const puts = keys.slice(at, at + 1000).map((key) => ({ key, value: "" }));
            writes.push(kv.batchPut(puts));
          }
        } else if (each.kind === "state") {
          await begin(each.directory, { initial: true });
        } else if (each.kind === "watch") {
          revision = await kv.put("now", "");
          await begin(each.directory, { from: Math.max(first, revision - each.back) });
        }
      }
      await Promise.all(writes);
      let last = 0;
      for (const where of ["a", "b", "a/in"]) {
        last = await kv.put(`${where}/last`, "");
      }
      const truth = await read(await kv.watch("", { recursive: true, from: first }), last);
      for (const { watch, directory: where, options } of begun) {
        const due = within(truth, where);
        const seen = await read(watch, due.at(-1)?.revision ?? 0);
        if (options.initial === true) {
          const { revision: since = 0 } = seen[0] ?? {};
          const after = due.filter((change) => change.revision > since);
          expect(seen.slice(1)).toEqual(after);
          const page = await kv.list(where, { recursive: true });
          const tree = treeOf(seen);
          for (const { key, node } of page.entries) {
            expect([key, tree.get(key)]).toEqual([key, node.modRevision]);
          }
        } else {
          expect(seen).toEqual(due.filter((change) => change.revision >= (options.from ?? 0)));
        }
      }
      await kv.delete("a", { recursive: true });
      await kv.delete("b", { recursive: true });
    }),
    { numRuns: 15, examples: [[PUT_OFF]] },
  );
});
