import { connect, type KvClient, type KvNode } from "@dt/kv";
import { checkHistory } from "../../histories/check-history.ts";
import type { Operation } from "../../histories/operation.ts";
import { CONFIG } from "../cluster/groups.ts";
import type { Activity, Call, Workload } from "./application.ts";

/** A key is then left alone, so its last value must survive all later faults. */
const CALLS_PER_KEY = 8;

function textOf(node: KvNode | null): string | null {
  return node?.kind === "value" ? node.value.toString().trim() : null;
}

/** Puts and gets of two clients must be linearizable. A watch must deliver each put once and in order. */
export const keys: Workload = async (app, random) => {
  const { cluster } = app;
  const { losses, world } = cluster;
  const puts: (Call<number> & { key: string; value: string })[] = [];
  const gets: (Call<KvNode | null> & { key: string })[] = [];
  const watched = new Map<string | null, number>();
  /** The revisions that a new watch has replaced with the current state. */
  const gaps: [from: number, to: number][] = [];
  const problems: string[] = [];
  const get = async (activity: Activity | null, kv: KvClient, key: string): Promise<boolean> => {
    const call = await app.call(activity, () => kv.get(key, { replica: random.chance(0.5) }));
    gets.push({ key, ...call });
    return call.outcome === "ok";
  };

  await app.spawn("watcher").run(async () => {
    const kv = await connect(cluster.endpoints, app.options(random));
    const activity = app.activity("watch", CONFIG);
    const options = {
      recursive: true,
      initial: true,
      replica: random.chance(0.5),
      timeoutMs: 600_000,
    };
    let last = 0;
    void app.follow(CONFIG, "DT_KV_COMPACTED", async () => {
      for await (const { kind, revision, events } of await kv.watch("keys", options)) {
        if (kind === "state") {
          gaps.push([last, revision]);
        } else if (revision <= last) {
          problems.push(`the watch delivered revision ${revision} after ${last}`);
        }
        events.forEach(({ node }) => kind === "events" && watched.set(textOf(node), revision));
        [last, activity.servedMs] = [revision, app.nowMs];
      }
    });
  });
  for (const name of ["keys-1", "keys-2"]) {
    await app.spawn(name).run(async () => {
      const kv = await connect(cluster.endpoints, {
        ...app.options(random),
        session: random.chance(0.5),
      });
      const [writes, reads] = [
        app.activity(`puts of ${name}`, CONFIG),
        app.activity(`gets of ${name}`, CONFIG),
      ];
      app.repeat(700, async () => {
        const key = `keys/${Math.floor((puts.length + gets.length) / CALLS_PER_KEY)}`;
        const value = app.newValue(random);
        await get(reads, kv, key);
        const call = await app.call(writes, () => kv.put(key, value));
        puts.push({ key, value: value.trim(), ...call });
      });
    });
  }

  return async () => {
    await cluster.program(async () => {
      const kv = await connect(cluster.endpoints, cluster.login("app"));
      for (const key of new Set(puts.map((put) => put.key))) {
        problems.push(...((await get(null, kv, key)) ? [] : [`${key} is unreadable`]));
      }
    });
    const isKept = (call: Call<unknown>): boolean =>
      call.outcome === "ok" && !losses.covers(CONFIG, call);
    const times = ({ startMs, endMs }: Call<unknown>) => ({
      client: 0,
      start: startMs,
      end: endMs,
    });
    const violation = checkHistory([
      ...puts.map((put): Operation => ({
        ...times(put),
        op: "put",
        key: put.key,
        value: put.value,
        outcome: put.outcome === "failed" || isKept(put) ? put.outcome : "unknown",
      })),
      ...gets.filter(isKept).map((each): Operation => ({
        ...times(each),
        op: "get",
        key: each.key,
        found: textOf(each.result ?? null),
        outcome: "ok",
      })),
    ]);
    const due = puts
      .filter(isKept)
      .filter(({ result = 0 }) => !gaps.some(([from, to]) => result > from && result <= to));
    return [
      ...(violation === null
        ? []
        : [`${violation.key} is not linearizable at ${JSON.stringify(violation.last)}`]),
      ...problems,
      ...(await world.waitFor(10_000, () =>
        due.flatMap(({ value, result }) =>
          watched.get(value) === result ? [] : `the watch missed ${value} of revision ${result}`,
        ),
      )),
    ];
  };
};
