import { RaftClient } from "@dt/raft";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { KvClient, type KvChange } from "../src/index.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { take } from "./read-watch.ts";

/** More than one turn scans, so the write is sent in many parts. */
const KEYS = 20_000;

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(1);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  // A successful watch shows that the history is enabled.
  (await kv.watch("")).close();
});

afterAll(() => cluster.close());

/** Returns a client with a window so small that the server waits after each part. */
function narrowClient(): KvClient {
  const endpoints = cluster.addresses.map(({ host, port }) => ({ host, port }));
  const rpc = { streamWindowBytes: 1024, streamWindowMessages: 2 };
  const client = new RaftClient({ endpoints, rpc });
  onTestFinished(() => client.close());
  return new KvClient(client, { groupId: GROUP_ID });
}

/** Deletes a directory with many keys in one write. Returns its revision. */
async function clear(directory: string): Promise<number> {
  for (let at = 0; at < KEYS; at += 1000) {
    await kv.batchPut(
      Array.from({ length: 1000 }, (_, i) => ({ key: `${directory}/${at + i}`, value: "" })),
    );
  }
  return kv.delete(directory, { recursive: true });
}

it("a write that is sent in parts arrives whole while the client starts other watches", async () => {
  const revision = await clear("long");
  const narrow = narrowClient();
  await using watch = await narrow.watch("long", { recursive: true, from: revision });
  let change: KvChange | undefined;
  const read = take(watch, 1).then(([first]) => {
    change = first;
  });
  let begun = 0;
  while (change === undefined) {
    (await narrow.watch("other", { from: revision + 1000 })).close();
    begun++;
  }
  await read;
  expect(begun).toBeGreaterThan(1);
  expect([change.revision, change.events.length]).toEqual([revision, KEYS + 1]);
});

it("a write that is compacted while it is sent in parts is not delivered", async () => {
  const revision = await clear("lost");
  const narrow = narrowClient();
  await using watch = await narrow.watch("lost", { recursive: true, from: revision });
  const read = take(watch, 1);
  // Its response follows the first part.
  (await narrow.watch("other", { from: revision + 1000 })).close();
  for (const { tree } of cluster.stateMachines) {
    tree.history.forgetBelow(revision + 1);
  }
  await expect(read).rejects.toMatchObject({ code: "DT_KV_COMPACTED" });
});
