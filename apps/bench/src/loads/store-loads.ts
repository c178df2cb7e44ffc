import { randomBytes } from "node:crypto";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID, GroupAdmin } from "@dt/cluster";
import { createScratch } from "../harness/scratch.ts";
import { EtcdTarget } from "../peers/etcd-target.ts";
import { REDIS_PROGRAM, RedisTarget } from "../peers/redis-target.ts";
import { buildClient, runClient } from "./foreign-client.ts";
import { measureLoad, startServers, type LoadOptions, type LoadResult } from "./load.ts";

const KEYS = Array.from({ length: 10_000 }, (_, n) => `bench/${n}`);

/** Each connection has one put in flight, as in a fleet of applications. With `peer`, the server is one Redis. */
export async function connectionsLoad(
  options: LoadOptions & { readonly peer: boolean },
): Promise<LoadResult> {
  const value = randomBytes(options.valueSize);
  let count = 0;
  const nextKey = (): string => KEYS[count++ % KEYS.length] as string;
  if (options.peer) {
    await using redis = await RedisTarget.open(REDIS_PROGRAM, options.inFlight, options.directory);
    return await measureLoad(redis.pids, options, (slot) =>
      redis.connectionOf(slot).set(nextKey(), value),
    );
  }
  await using target = await startServers(options);
  await using clients = new AsyncDisposableStack();
  const endpoints = target.raft.endpoints();
  const trees = Array.from(
    { length: options.inFlight },
    () => new KvClient(clients.use(new RaftClient({ endpoints })), { groupId: CONFIG_GROUP_ID }),
  );
  return await measureLoad(target.pids, options, (slot) =>
    (trees[slot] as KvClient).put(nextKey(), value),
  );
}

/** Calls are spread over many trees, and every tenth is a linearizable read. */
export async function groupsLoad(
  options: LoadOptions & { readonly groups: number },
): Promise<LoadResult> {
  await using target = await startServers(options);
  const admin = new GroupAdmin(target.raft, { timeoutMs: 120_000 });
  const members = target.cluster?.nodes.map(({ nodeId }) => nodeId) ?? [];
  const groups = await admin.addAll(
    Array.from({ length: options.groups }, () => ({ kind: "tree", members })),
  );
  const trees = groups.map(({ groupId }) => new KvClient(target.raft, { groupId }));
  // The first elections can take longer than the warm-up.
  await Promise.all(trees.map((tree) => tree.get(KEYS[0] as string, { timeoutMs: 120_000 })));
  const value = randomBytes(options.valueSize);
  let count = 0;
  return await measureLoad(target.pids, options, (slot) => {
    const tree = trees[slot % trees.length] as KvClient;
    const key = KEYS[slot % KEYS.length] as string;
    return ++count % 10 === 0 ? tree.get(key) : tree.put(key, value);
  });
}

/** etcd's Go client calls dt's etcd port, or with `peer` an etcd cluster. */
export async function etcdLoad(
  options: LoadOptions & { readonly op: string; readonly peer: boolean },
): Promise<LoadResult> {
  using scratch = createScratch(options.directory);
  const program = await buildClient("etcd", scratch.path);
  await using target = await (options.peer
    ? EtcdTarget.open(options.nodes, options.directory)
    : startServers(options, "etcd"));
  const endpoints = target instanceof EtcdTarget ? target.endpoints : target.cluster?.etcdEndpoints;
  return await runClient(program, [endpoints ?? "", options.op], target.pids, options);
}
