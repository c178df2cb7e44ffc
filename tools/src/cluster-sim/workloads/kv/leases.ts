import { setTimeout as sleep } from "node:timers/promises";
import { connect, type KvClient } from "@dt/kv";
import { CONFIG } from "../../cluster/groups.ts";
import type { Workload } from "../application.ts";
import { Mirror } from "./mirror.ts";

/** The log has checkpoints of the longest. */
const TTLS_MS = [2000, 2000, 5000, 5000, 120_000];
const EXPIRY_MS = 20_000;

interface Lease {
  readonly id: bigint;
  readonly ttlMs: number;
  readonly startMs: number;
  /** The end of the time that the cluster has promised, unless the holder revokes the lease earlier. */
  aliveUntilMs: number;
  revokedMs: number;
}

/** Holders renew, revoke and abandon leases. The keys of one must vanish together, never early, and in the end. */
export const leases: Workload = async (app, random) => {
  const { cluster } = app;
  const mirror = await new Mirror(app, "leases").start(random);
  const all: Lease[] = [];
  const activity = app.activity("leases", CONFIG);
  const keysOf = ({ id }: Lease): string[] => ["a", "b", "c"].map((name) => `leases/${id}-${name}`);
  const renew = async (kv: KvClient, some: readonly Lease[]): Promise<void> => {
    const { result = [], startMs } = await app.call(activity, () =>
      kv.leases.renew(some.map(({ id }) => id)),
    );
    some
      .filter((_, at) => (result[at] ?? 0) > 0)
      .forEach(
        (lease) => (lease.aliveUntilMs = Math.max(lease.aliveUntilMs, startMs + lease.ttlMs)),
      );
  };

  await app.client("lease-holder", async () => {
    const kv = await connect(cluster.endpoints, {
      ...app.options(random),
      session: random.chance(0.5),
    });
    const hold = async (): Promise<void> => {
      const ttlMs = random.pick(TTLS_MS);
      const { result: id, startMs } = await app.call(activity, () => kv.leases.grant(ttlMs));
      if (id === undefined) {
        return;
      }
      const lease = { id, ttlMs, startMs, aliveUntilMs: startMs + ttlMs, revokedMs: Infinity };
      all.push(lease);
      const [keys, value] = [keysOf(lease), app.newValue(random).trim()];
      await app.call(null, () =>
        kv.txn({ success: keys.map((key) => ({ op: "put", key, value, lease: id })) }),
      );
      if (random.chance(0.3)) {
        await app.call(null, () => kv.put(keys[2] ?? "", "detached"));
      }
      for (let count = random.pick([0, 1, 2, 10]); count > 0 && !app.isStopped; count--) {
        await sleep(Math.min(ttlMs, 5000) * random.between(0.3, 0.9));
        await renew(kv, [lease]);
      }
      if (random.chance(0.3)) {
        lease.revokedMs = app.nowMs;
        await app.call(null, () => kv.leases.revoke(id));
      }
    };
    [1, 2, 3].forEach(() => app.repeat(1000, hold));
  });
  app.leaderReads.push(async (endpoint) =>
    renew(await connect(endpoint, cluster.login("app")), all.slice(-10)),
  );

  const endedEarly = (lease: Lease): string[] => {
    const [first, second, third] = keysOf(lease).map((key) =>
      mirror.changes.filter((each) => each.key === key),
    );
    const end = first?.find(({ node }) => node === null);
    if (
      end === undefined ||
      cluster.losses.covers(CONFIG, {
        startMs: lease.startMs,
        endMs: Math.max(end.timeMs, lease.aliveUntilMs),
      })
    ) {
      return [];
    }
    cluster.world.reach(end.timeMs < lease.revokedMs ? "expired lease" : "revoked lease");
    const earlyMs = Math.min(lease.aliveUntilMs, lease.revokedMs) - end.timeMs;
    const wasDetached = third?.some(({ text }) => text === "detached") === true;
    return [
      earlyMs > 0 && `ended ${Math.ceil(earlyMs)} ms early`,
      second?.at(-1)?.revision !== end.revision && "kept one of its keys",
      wasDetached && third.at(-1)?.node === null && "deleted a key that had left it",
    ].flatMap((text) => (text === false ? [] : `lease ${lease.id} ${text}`));
  };
  return async () => {
    const remaining = await cluster.program(async () => {
      const kv = await connect(cluster.endpoints, cluster.login("app"));
      const short = new Set(all.flatMap(({ id, ttlMs }) => (ttlMs < EXPIRY_MS ? id : [])));
      for (const endMs = app.nowMs + EXPIRY_MS; ; await sleep(1000)) {
        const { entries } = await kv.list("leases");
        const left = entries.filter(({ node }) => short.has(node.lease ?? 0n));
        if (left.length === 0 || app.nowMs > endMs) {
          // A lease that ended during the comparison would look like a missed event.
          await Promise.allSettled(
            all
              .filter(({ id }) => !short.has(id))
              .map((lease) => {
                lease.revokedMs = Math.min(lease.revokedMs, app.nowMs);
                return kv.leases.revoke(lease.id);
              }),
          );
          return left.map(({ key }) => `${key} outlives its lease`);
        }
      }
    });
    return [...remaining, ...(await mirror.check()), ...all.flatMap(endedEarly)];
  };
};
