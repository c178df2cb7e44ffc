import assert from "node:assert/strict";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import type { Cluster } from "@dt/server";
import { dt } from "../run-dt.kit.ts";

export const SERVICE_SETTINGS = { storage: { segmentBytes: 4 << 20 } };
export const FLAT_GROUP_ID = 50;
export const LEASE_ID = 77n;

/** Runs `dt` against a cluster and returns its standard output. */
export async function runDt(cluster: Cluster, ...args: readonly string[]): Promise<string> {
  const env = { DT_ENDPOINTS: cluster.endpoints, DT_TIMEOUT: "60000" };
  const { code, stdout, stderr } = await dt(args, { env });
  assert.equal(code, 0, stderr);
  return stdout;
}

/** What the services of a cluster hold, as it goes into a JSON file. */
export async function readServices(cluster: Cluster): Promise<Record<string, unknown>> {
  const json = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse(await runDt(cluster, ...args, "-o", "json"));
  const lines = async (...args: readonly string[]): Promise<unknown[]> => {
    const text = await runDt(cluster, ...args, "-o", "json");
    return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as unknown]));
  };
  await using raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: 60_000 });
  const tree = new KvClient(raft, { groupId: 1 });
  const flat = await new KvClient(raft, { groupId: FLAT_GROUP_ID, flat: true }).get("/a/key");
  const values = (await json("kv", "export", "-")) as { app: Record<string, unknown> };
  // An export leaves out keys with a lease.
  for (const { key, node } of (await tree.list("app")).entries) {
    if (node.kind === "value" && node.lease !== undefined) {
      values.app[key.slice("app/".length)] = node.value.toString();
    }
  }
  // The data of a21dfb20 has no compacted topic.
  const hasPrices = (await runDt(cluster, "mq", "topic", "list")).includes("prices");
  return {
    history: await runDt(cluster, "kv", "history", "app/version", "-o", "json"),
    values,
    leasedKeys: (await tree.leases.list([LEASE_ID])).map(({ keys }) => keys),
    flat: flat?.kind === "value" ? flat.value.toString() : null,
    releases: await json("config", "history", "web"),
    secrets: await json("config", "secret", "web"),
    roles: await json("auth", "role"),
    messages: await lines("mq", "consume", "orders"),
    compacted: hasPrices ? await lines("mq", "consume", "prices") : [],
    offsets: await json("mq", "group", "describe", "billing"),
    queues: await json("mq", "queue", "list", "orders"),
  };
}
