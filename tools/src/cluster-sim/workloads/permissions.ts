import { ClusterAcl } from "@dt/cluster";
import { connect } from "@dt/kv";
import { connect as connectMq } from "@dt/mq";
import { CONFIG } from "../cluster/groups.ts";
import type { Call, Workload } from "./application.ts";
import { TOPIC } from "./messages.ts";

/** A guest must never write where it has no permission, or after a revocation has returned. */
export const permissions: Workload = async (app) => {
  const { cluster } = app;
  const forbidden: (Call<unknown> & { what: string; revocation?: Call<unknown> })[] = [];
  if (cluster.layout.isSecured) {
    await cluster.complete("auth grant guest read public");
    await cluster.complete("auth user scram:guest --add guest");
    await app.spawn("guest").run(async () => {
      const kv = await connect(cluster.endpoints, cluster.login("guest"));
      const producer = (await connectMq(cluster.endpoints, cluster.login("guest"))).producer();
      const acl = new ClusterAcl((await connect(cluster.endpoints, cluster.login("admin"))).raft);
      const activity = app.activity("granted puts", CONFIG);
      const attempt = async (
        what: string,
        write: () => Promise<unknown>,
        revocation?: Call<unknown>,
      ): Promise<void> => {
        const call = await app.call(null, write);
        forbidden.push({ what, ...call, ...(revocation && { revocation }) });
      };
      app.repeat(2000, () => attempt("a private key", () => kv.put("private", "")));
      app.repeat(2000, () => attempt("a topic", () => producer.send(TOPIC, "forbidden")));
      app.repeat(3000, async () => {
        const prefix = `guest/${cluster.world.nextId()}`;
        if ((await app.call(null, () => acl.grant("guest", "write", prefix))).outcome === "ok") {
          await app.call(activity, () => kv.put(prefix, ""));
          const revocation = await app.call(null, () => acl.revoke("guest", prefix));
          await attempt("a revoked key", () => kv.put(prefix, ""), revocation);
        }
      });
    });
  }
  return async () =>
    forbidden
      .filter(
        ({ outcome, revocation }) =>
          outcome === "ok" &&
          (revocation === undefined ||
            (revocation.outcome === "ok" && !cluster.losses.covers(CONFIG, revocation))),
      )
      .map(({ what, endMs }) => `the guest wrote ${what} at ${Math.round(endMs)} ms`);
};
