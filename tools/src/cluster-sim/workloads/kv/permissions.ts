import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAcl } from "@dt/cluster";
import { connect } from "@dt/kv";
import { connect as connectMq } from "@dt/mq";
import { CONFIG } from "../../cluster/groups.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Call, Workload } from "../application.ts";

const TOPIC = "guarded";
/** Outside the config group, a revocation applies within 5 seconds. */
const REVOCATION_MS = 5100;

/** A guest must get nothing without a permission, or after its revocation. Needs a secured layout. */
export const permissions: Workload = async (app, random) => {
  const { cluster } = app;
  const problems: string[] = [];
  const granted: { what: string; endMs: number; revocation: Call<unknown> }[] = [];
  await createTopic(cluster, TOPIC, 1, drawReplicas(cluster, random));
  await cluster.complete("auth grant guest read public");
  await cluster.complete("auth user scram:guest --add guest");
  const [puts, sends] = [
    app.activity("granted puts", CONFIG),
    app.activity("granted sends", TOPIC, CONFIG),
  ];
  await app.client("guest", async () => {
    const kv = await connect(cluster.endpoints, cluster.login("guest"));
    const producer = (await connectMq(cluster.endpoints, cluster.login("guest"))).producer();
    const acl = new ClusterAcl((await connect(cluster.endpoints, cluster.login("admin"))).raft);
    const forbidden: Record<string, () => Promise<unknown>> = {
      put: () => kv.put("private", ""),
      get: () => kv.get("private", { replica: random.chance(0.5) }),
      list: () => kv.list("private"),
      "put beside a granted prefix": () => kv.put("public", ""),
      "get beside a granted prefix": () => kv.get("publicity"),
      transaction: () =>
        kv.txn({
          compare: [{ key: "public", exists: true }],
          failure: [{ op: "delete", key: "private" }],
        }),
      watch: () => kv.watch("private"),
    };
    const attemptAfter = async (
      revocation: Call<unknown>,
      what: string,
      work: () => Promise<unknown>,
    ): Promise<void> => {
      const { outcome, endMs } = await app.call(null, work);
      if (revocation.outcome === "ok") {
        cluster.world.reach("call after a revocation");
        granted.push(...(outcome === "ok" ? [{ what, endMs, revocation }] : []));
      }
    };
    app.repeat(1500, async () => {
      const [what, work] = random.pick(Object.entries(forbidden));
      if ((await app.call(null, work)).outcome === "ok") {
        problems.push(`the guest's ${what} succeeded`);
      }
    });
    app.repeat(3000, async () => {
      const key = `guest/${cluster.world.nextId()}`;
      if ((await app.call(null, () => acl.grant("guest", "write", key))).outcome === "ok") {
        await app.call(puts, () => kv.put(key, ""));
        const revocation = await app.call(null, () => acl.revoke("guest", key));
        await attemptAfter(revocation, "used a revoked key", () =>
          random.chance(0.5) ? kv.put(key, "") : kv.get(key),
        );
      }
    });
    app.repeat(500, async () => {
      const grant = await app.call(null, () => acl.grant("guest", "write", TOPIC, "topics"));
      for (let count = 0; count < 8; count++, await sleep(1000)) {
        await app.call(sends, () => producer.send(TOPIC, "granted"));
      }
      const revocation = await app.call(null, () => acl.revoke("guest", TOPIC, "topics"));
      await sleep(REVOCATION_MS);
      // A grant with an unknown outcome can follow the revocation. A frozen node does not see the time pass.
      if (
        grant.outcome === "ok" &&
        !cluster.faults.had("freeze", revocation.startMs - REVOCATION_MS)
      ) {
        await attemptAfter(revocation, "sent to a revoked topic", () =>
          producer.send(TOPIC, "revoked"),
        );
      }
    });
  });
  return async () => [
    ...problems,
    ...granted
      .filter(({ revocation }) => !cluster.losses.covers(CONFIG, revocation))
      .map(({ what, endMs }) => `the guest ${what} at ${Math.round(endMs)} ms`),
  ];
};
