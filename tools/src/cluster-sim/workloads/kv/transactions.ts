import { isDeepStrictEqual } from "node:util";
import {
  connect,
  type KvClient,
  type KvNode,
  type TxnCompare,
  type TxnOperation,
  type TxnResult,
} from "@dt/kv";
import type { SimRandom } from "@dt/raft/testing";
import { staleResults } from "../../checks/freshness.ts";
import { CONFIG } from "../../cluster/groups.ts";
import { sample } from "../../cluster/sample.ts";
import type { Call, Workload } from "../application.ts";
import { Mirror, textOf } from "./mirror.ts";

const KEYS = ["a", "b", "c", "d"].map((name) => `txn/${name}`);
/** By the sign of the difference, from -1 to 1. */
const RELATIONS = { "=": [0], "!=": [-1, 1], "<": [-1], ">": [1] };

/** The nodes that a call has found at one revision. */
interface View {
  readonly revision: number;
  readonly nodes: ReadonlyMap<string, KvNode | null>;
}

/** A comparison with an earlier state of the key, and its meaning. */
function drawComparison(
  random: SimRandom,
  key: string,
  seen: KvNode | null,
): [TxnCompare, (node: KvNode | null) => boolean] {
  const field = random.pick([
    "modRevision",
    "modRevision",
    "version",
    "createRevision",
    "value",
  ] as const);
  if (field === "value") {
    return seen?.kind === "value"
      ? [{ key, value: seen.value }, (node) => textOf(node) === textOf(seen)]
      : [{ key, exists: false }, (node) => node === null];
  }
  const [is, operand] = [
    random.pick(["=", "=", "=", "=", "!=", "<", ">"] as const),
    seen?.[field] ?? 0,
  ];
  return [
    { key, is, [field]: operand } as TxnCompare,
    (node) => RELATIONS[is].includes(Math.sign((node?.[field] ?? 0) - operand)),
  ];
}

/** Transactions contend for a few keys. Each must follow its comparisons and be atomic, and every read must show one revision. */
export const transactions: Workload = async (app, random) => {
  const { cluster } = app;
  const mirror = await new Mirror(app, "txn").start(random);
  const writes: { value: string; keys: string[]; call: Call<TxnResult> }[] = [];
  const views: (View & { call: Call<unknown>; isAtLeast?: boolean })[] = [];
  const revisions: Call<number>[] = [];
  const problems: string[] = [];

  /** Reads all keys in pages of the first page's revision. */
  const list = async (
    kv: KvClient,
    options: { replica?: boolean; revision?: number },
  ): Promise<View> => {
    const first = await kv.list("txn", { ...options, limit: 2 });
    const { revision = first.revision } = options;
    const rest = first.hasMore
      ? (await kv.list("txn", { revision, startAfter: first.entries.at(-1)?.key })).entries
      : [];
    const entries = [...first.entries, ...rest];
    return {
      revision,
      nodes: new Map(
        KEYS.map((key) => [key, entries.find((each) => each.key === key)?.node ?? null]),
      ),
    };
  };
  const observe = async (
    work: () => Promise<View>,
    kind: "latest" | "past" | "at least",
  ): Promise<View | undefined> => {
    const call = await app.call(null, work);
    if (call.outcome === "ok") {
      views.push({ ...call.result, call, isAtLeast: kind === "at least" });
      revisions.push(...(kind === "latest" ? [{ ...call, result: call.result.revision }] : []));
    }
    return call.result;
  };

  for (const name of ["txn-1", "txn-2"]) {
    const activity = app.activity(name, CONFIG);
    await app.client(name, async () => {
      const kv = await connect(cluster.endpoints, {
        ...app.options(random),
        session: random.chance(0.5),
      });
      const transact = async (seen: View): Promise<void> => {
        const [keys, value] = [sample(random, KEYS, 2), app.newValue(random)];
        const comparisons = keys.map((key) =>
          drawComparison(random, key, seen.nodes.get(key) ?? null),
        );
        const gets = keys.map((key): TxnOperation => ({ op: "get", key }));
        const deleted = KEYS.filter((key) => !keys.includes(key) && random.chance(0.1));
        const success: TxnOperation[] = [
          ...gets,
          ...keys.map((key) => ({ op: "put", key, value }) as const),
          ...deleted.map((key) => ({ op: "delete", key }) as const),
        ];
        const call = await app.call(
          activity,
          () => kv.txn({ compare: comparisons.map(([each]) => each), success, failure: gets }),
          (started) => writes.push({ value: value.trim(), keys, call: started }),
        );
        if (call.outcome === "ok") {
          const { isSuccess, revision, results } = call.result;
          const nodes = results.flatMap((each) => (each.op === "get" ? [each.node] : []));
          if (isSuccess !== comparisons.every(([, holds], at) => holds(nodes[at] ?? null))) {
            problems.push(`the transaction at revision ${revision} took the wrong branch`);
          }
          cluster.world.reach(isSuccess ? "successful transaction" : "failed comparison");
          views.push({
            revision: revision - Number(isSuccess),
            nodes: new Map(keys.map((key, at) => [key, nodes[at] ?? null])),
            call,
          });
          revisions.push({ ...call, result: revision });
        }
      };
      app.repeat(2000, async () => {
        const seen = await observe(() => list(kv, { replica: random.chance(0.5) }), "latest");
        if (seen !== undefined) {
          await app.burst(random, () => transact(seen));
          const [key, minRevision] = [random.pick(KEYS), kv.seenRevision];
          await (random.chance(0.5)
            ? observe(() => list(kv, { revision: seen.revision }), "past")
            : observe(
                async () => ({
                  revision: minRevision,
                  nodes: new Map([[key, await kv.get(key, { stale: true, minRevision })]]),
                }),
                "at least",
              ));
        }
      });
    });
  }
  app.leaderReads.push(async (endpoint) => {
    const kv = await connect(endpoint, cluster.login("app"));
    await observe(
      async () => ({
        revision: (await kv.txn({ success: [{ op: "get", key: "txn/a" }] })).revision,
        nodes: new Map(),
      }),
      "latest",
    );
  });

  const isKept = (call: Call<unknown>): boolean => !cluster.losses.covers(CONFIG, call);
  const wrongViews = ({ revision, nodes, isAtLeast }: (typeof views)[number]): string[] =>
    [...nodes].flatMap(([key, node]) => {
      const expected = mirror.at(key, revision);
      const later = mirror.changes.filter(
        (each) => isAtLeast === true && each.key === key && each.revision > revision,
      );
      return expected === undefined ||
        [expected, ...later].some((each) => isDeepStrictEqual(each.node, node)) ||
        (isAtLeast === true && (node?.modRevision ?? 0) > revision)
        ? []
        : `a read of revision ${revision} found ${textOf(node)} at ${key} instead of ${textOf(expected.node)}`;
    });
  const wrongWrites = ({ value, keys, call }: (typeof writes)[number]): string[] => {
    const changes = mirror.changes.filter(({ text }) => text === value);
    const isOpen = call.outcome === "unknown" || !isKept(call);
    const { isSuccess = false, revision = 0 } = isOpen
      ? { isSuccess: changes.length > 0, ...changes[0] }
      : (call.result ?? {});
    const actual = changes.map((each) => `${each.key}@${each.revision}`).join();
    return actual === (isSuccess ? keys.map((key) => `${key}@${revision}`).join() : "") ||
      !mirror.hasSeen(revision)
      ? []
      : [
          `the transaction of ${value} was ${call.outcome} at revision ${revision}, but wrote [${actual}]`,
        ];
  };
  return async () => [
    ...problems,
    ...(await mirror.check()),
    ...views.filter(({ call }) => isKept(call)).flatMap(wrongViews),
    ...writes.flatMap(wrongWrites),
    // A new history starts beyond the revisions that were lost.
    ...staleResults("revision", revisions.filter(isKept), revisions),
  ];
};
