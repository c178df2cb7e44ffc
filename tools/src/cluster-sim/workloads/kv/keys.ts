import { connect, type KvClient, type KvNode } from "@dt/kv";
import { checkHistory } from "../../../histories/check-history.ts";
import type { Operation } from "../../../histories/operation.ts";
import { CONFIG } from "../../cluster/groups.ts";
import type { Activity, Call, Workload } from "../application.ts";
import { Mirror, textOf } from "./mirror.ts";

/** A key is then left alone, so its last value must survive all later faults. */
const CALLS_PER_KEY = 12;

type Request = { key: string } & (
  | { op: "get" | "delete" }
  | { op: "put"; value: string }
  | { op: "cas"; value: string; expected: string | null }
);

/** `revision` is that of a write, or 0 if it changed nothing. */
type Response = { found?: string | null; swapped?: boolean; revision?: number };

/** Bursts of every call on single keys must be linearizable, and a watch must deliver each write. */
export const keys: Workload = async (app, random) => {
  const { cluster } = app;
  const { losses } = cluster;
  const mirror = await new Mirror(app, "keys").start(random);
  if (random.chance(0.5)) {
    // The limits are part of the state that replicas must agree on.
    await cluster.program(async () =>
      (await connect(cluster.endpoints, cluster.login("admin"))).keepHistory({
        revisions: 200_000,
      }),
    );
  }
  const history: { request: Request; at: number; call: Call<Response[]> }[] = [];
  const problems: string[] = [];
  /** By key, the last value that was sent. */
  const latest = new Map<string, string>();
  const keyAt = (ahead: number): string =>
    `keys/${Math.max(0, Math.floor(history.length / CALLS_PER_KEY) + ahead)}`;
  const found = (node: KvNode | null | undefined): Response => ({ found: textOf(node) });
  const record = (
    activity: Activity | null,
    requests: Request[],
    work: () => Promise<Response[]>,
  ) =>
    app.call(activity, work, (call) =>
      history.push(...requests.map((request, at) => ({ request, at, call }))),
    );

  const reads = {
    get: (kv, names, options) => Promise.all(names.map((key) => kv.get(key, options))),
    batchGet: async (kv, names, options) =>
      (await kv.batchGet(names, options)).map((each) => (each.isOk ? each.node : null)),
    async list(kv, names, options) {
      const [from = "", last = ""] = names.toSorted();
      const { entries } = await kv.list({ from, to: `${last}!` }, options);
      return names.map((name) => entries.find(({ key }) => key === name)?.node ?? null);
    },
  } satisfies Record<
    string,
    (kv: KvClient, names: string[], options?: { replica: true }) => Promise<(KvNode | null)[]>
  >;
  const read = (
    activity: Activity | null,
    kv: KvClient,
    how: keyof typeof reads,
    names: string[],
    options?: { replica: true },
  ) =>
    record(
      activity,
      names.map((key) => ({ op: "get", key })),
      async () => (await reads[how](kv, names, options)).map(found),
    );

  const write = (activity: Activity, kv: KvClient, kind: string): Promise<Call<Response[]>> => {
    const [key, value] = [keyAt(random.int(0, 1)), app.newValue(random)];
    const [put, expected] = [
      { op: "put", key, value: value.trim() } as const,
      latest.get(key) ?? null,
    ];
    latest.set(key, value);
    switch (kind) {
      case "put":
        return record(activity, [put], async () => [{ revision: await kv.put(key, value) }]);
      case "batch": {
        const other = { op: "put", key: keyAt(2), value: app.newValue(random).trim() } as const;
        return record(activity, [put, other], async () =>
          (
            await kv.batchPut([
              { key, value },
              { key: other.key, value: other.value },
            ])
          ).map((each) => ({ revision: each.isOk ? each.revision : -1 })),
        );
      }
      case "cas":
        return record(
          activity,
          [{ ...put, op: "cas", expected: expected?.trim() ?? null }],
          async () => {
            const result = await kv.cas(key, { value: expected }, value);
            return [
              { swapped: result.isSwapped, revision: result.isSwapped ? result.revision : 0 },
            ];
          },
        );
      default:
        latest.delete(key);
        return record(activity, [{ op: "delete", key }], async () => [
          { revision: await kv.delete(key) },
        ]);
    }
  };

  for (const [name, session] of [
    ["keys-1", false],
    ["keys-2", random.chance(0.8)],
  ] as const) {
    const [writing, reading] = [
      app.activity(`writes of ${name}`, CONFIG),
      app.activity(`reads of ${name}`, CONFIG),
    ];
    await app.client(name, async () => {
      const kv = await connect(cluster.endpoints, { ...app.options(random), session });
      app.repeat(2000, async () => {
        // A client batches its puts when several follow each other in consecutive turns.
        const kinds = random.chance(0.5) ? ["put"] : ["put", "batch", "cas", "delete", "delete"];
        const calls = await app.burst(random, () => {
          if (kinds.length > 1) {
            // This read waits for its confirmation while the writes are applied.
            setTimeout(
              () => void read(null, kv, "get", [keyAt(random.int(-1, 0))]),
              random.int(1, 15),
            );
          }
          return write(writing, kv, random.pick(kinds));
        });
        const revisions = calls.flatMap(({ result }) => result?.[0]?.revision || []);
        if (
          cluster.isCalmSince(calls[0]?.startMs ?? 0) &&
          revisions.some((each, at) => each < (revisions[at - 1] ?? 0))
        ) {
          problems.push(`concurrent writes of ${name} got the revisions ${revisions.join()}`);
        }
      });
      app.repeat(1500, () =>
        read(
          reading,
          kv,
          random.pick(["get", "get", "batchGet", "list"] as const),
          [keyAt(0), keyAt(1)],
          random.chance(0.5) ? { replica: true } : undefined,
        ),
      );
    });
  }
  app.leaderReads.push(async (endpoint) => {
    const kv = await connect(endpoint, cluster.login("app"));
    await Promise.all(
      (["get", "batchGet", "list"] as const).map((how) =>
        read(null, kv, how, [keyAt(-1), keyAt(0)]),
      ),
    );
  });

  return async () => {
    await cluster.program(async () => {
      const kv = await connect(cluster.endpoints, cluster.login("app"));
      const { outcome } = await read(null, kv, "get", [
        ...new Set(history.map(({ request }) => request.key)),
      ]);
      problems.push(...(outcome === "ok" ? [] : ["the keys are unreadable"]));
    });
    problems.push(...(await mirror.check()));
    const operations: Operation[] = [];
    for (const { request, at, call } of history) {
      const { startMs: start, endMs: end } = call;
      const outcome =
        call.outcome === "ok" && losses.covers(CONFIG, call) ? "unknown" : call.outcome;
      const { revision = 0, ...response } = (outcome === "ok" && call.result?.[at]) || {};
      if (request.op !== "get" || outcome === "ok") {
        operations.push({ ...request, ...response, outcome, client: 0, start, end });
      }
      const value = "value" in request ? request.value : null;
      const revisions = mirror.changes
        .filter(
          (each) =>
            each.key === request.key &&
            each.text === value &&
            (value !== null || each.revision === revision),
        )
        .map((each) => each.revision);
      const isRight =
        outcome === "unknown"
          ? revisions.length < 2
          : !mirror.hasSeen(revision) || revisions.join() === String(revision || "");
      if (!isRight) {
        problems.push(
          `the ${request.op} of ${request.key} returned ${outcome === "ok" ? revision : outcome}, but was watched at [${revisions.join()}]`,
        );
      }
    }
    const violation = checkHistory(operations);
    return [
      ...(violation === null
        ? []
        : [`${violation.key} is not linearizable at ${JSON.stringify(violation.last)}`]),
      ...problems,
    ];
  };
};
