import { RaftClient, RaftError } from "@dt/raft";
import { expect, onTestFinished, test } from "vitest";
import type { KvChannel } from "../src/client/channel.ts";
import { KvClient } from "../src/client/kv-client.ts";
import { KvCommand } from "../src/command/numbers.ts";
import type { KvGuard } from "../src/server/access/guard.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";

interface Counted {
  readonly cluster: KvCluster;
  readonly kv: KvClient;
  /** The commands sent, in order. */
  readonly sent: number[];
}

async function start(...options: Parameters<typeof startKvCluster> | []): Promise<Counted> {
  const cluster = await startKvCluster(options[0] ?? 1, options[1], options[2]);
  onTestFinished(() => cluster.close());
  const sent: number[] = [];
  const channel: KvChannel = {
    call(command, ...rest) {
      sent.push(command);
      return cluster.client.call(command, ...rest);
    },
  };
  return { cluster, kv: new KvClient(channel, { groupId: GROUP_ID }), sent };
}

const { get, batchGet } = KvCommand;

const MINE: KvGuard = {
  isOn: true,
  allows: (_request, _right, key) => !key.startsWith("theirs"),
  quotas: () => [],
  onChange: new Set(),
};

test("gets of one turn share a request, and those that overflow the response are sent separately", async () => {
  const { kv, sent } = await start();
  const values = ["a", "b", "c"].map((key) => Buffer.alloc(700_000, key));
  await kv.batchPut(values.slice(0, 2).map((value, i) => ({ key: `k${i}`, value })));
  await kv.put("k2", values[2] ?? "");
  sent.length = 0;
  const found = await Promise.all(["none", "k0", "k1", "k2"].map((key) => kv.get(key)));
  const expected = [undefined, ...values];
  expect(found.map((node) => (node?.kind === "value" ? node.value : undefined))).toEqual(expected);
  expect(sent).toEqual([get, batchGet, get]);
});

test("gets are sent separately if their combined response exceeds a frame", async () => {
  const { cluster } = await start();
  const [endpoint] = cluster.addresses;
  const client = new RaftClient({
    endpoints: endpoint === undefined ? [] : [endpoint],
    rpc: { maxFrameBytes: 1 << 20 },
  });
  onTestFinished(() => client.close());
  const kv = new KvClient(client, { groupId: GROUP_ID });
  const keys = ["a", "b", "c", "d"];
  for (const key of keys) {
    await kv.put(key, Buffer.alloc(700_000, key));
  }
  const found = await Promise.all(keys.map((key) => kv.get(key)));
  expect(found.map((node) => node?.kind)).toEqual(keys.map(() => "value"));
});

test("gets that got no response are not sent again", async () => {
  const sent: number[] = [];
  const channel: KvChannel = {
    call(command) {
      sent.push(command);
      return Promise.reject(new RaftError({ code: "DT_RAFT_CLIENT_CLOSED" }));
    },
  };
  const kv = new KvClient(channel, { groupId: GROUP_ID });
  const gets = ["a", "b", "c"].map((key) => kv.get(key));
  const [, second] = await Promise.allSettled(gets);
  expect(second).toMatchObject({ reason: { code: "DT_RAFT_CLIENT_CLOSED" } });
  expect(String(second?.status === "rejected" && second.reason)).toContain('(key "b")');
  expect(sent).toEqual([get, batchGet]);
});

test("a denied get does not fail the others", async () => {
  const { kv } = await start(1, {}, { guard: MINE });
  await kv.put("mine", "1");
  const gets = [kv.get("mine"), kv.get("theirs"), kv.get("mine")];
  const [, rejected, found] = await Promise.allSettled(gets);
  const reason = { code: "DT_KV_DENIED", fault: { key: "theirs" } };
  expect(rejected).toMatchObject({ status: "rejected", reason });
  expect(found).toMatchObject({ status: "fulfilled", value: { value: Buffer.from("1") } });
});
