import { setImmediate, setTimeout } from "node:timers/promises";
import { RaftClient, type GroupOptions } from "@dt/raft";
import { QUICK } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import type { KvChannel } from "../src/client/channel.ts";
import type { KvClientOptions } from "../src/client/client-options.ts";
import { KvClient } from "../src/client/kv-client.ts";
import { encodeBatchPut } from "../src/command/write/batch-put.ts";
import { decodeJoinedReply } from "../src/command/write/joined-puts.ts";
import { KvCommand } from "../src/command/numbers.ts";
import type { KvError } from "../src/errors.ts";
import type { KvGuard } from "../src/server/access/guard.ts";
import type { KvServerOptions } from "../src/server/options.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";

const { put, joinedPuts, delete: remove } = KvCommand;
/** Stands for an empty joined put, which probes whether the group supports the command. */
const PROBE = -1;

const QUOTAS = [{ prefix: "full", maxKeys: 0, maxBytes: null }];
const GUARD: KvGuard = {
  isOn: true,
  allows: (_request, _right, key) => !key.startsWith("theirs"),
  quotas: () => QUOTAS,
  onChange: new Set(),
};

interface Counted {
  readonly kv: KvClient;
  /** The commands sent, in order. */
  readonly sent: number[];
}

async function startCluster(
  server: KvServerOptions = {},
  group: GroupOptions = {},
  nodes = 1,
): Promise<KvCluster> {
  const cluster = await startKvCluster(nodes, group, { joinPuts: true, ...server });
  onTestFinished(() => cluster.close());
  return cluster;
}

function counted(raft: RaftClient, options: Partial<KvClientOptions> = {}): Counted {
  const sent: number[] = [];
  const channel: KvChannel = {
    call(command, groupId, encode, argument, ...rest) {
      const isQuestion = (argument as { readonly keys?: unknown[] }).keys?.length === 0;
      const response = raft.call(command, groupId, encode, argument, ...rest);
      sent.push(isQuestion ? PROBE : command);
      return response;
    },
    gather: (groupId, send) => raft.gather(groupId, send),
  };
  return { kv: new KvClient(channel, { groupId: GROUP_ID, ...options }), sent };
}

function burst(kv: KvClient, count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, (_, i) => kv.put(`k${i}`, "v")));
}

/** Returns a client whose probe has succeeded after a turn with several puts. */
async function busy(raft: RaftClient): Promise<Counted> {
  const client = counted(raft);
  await expect
    .poll(async () => {
      await burst(client.kv, 3);
      return client.sent;
    })
    .toContain(joinedPuts);
  client.sent.length = 0;
  return client;
}

/** Returns each call's revision or error details. */
function outcomes(calls: readonly Promise<unknown>[]): Promise<unknown[]> {
  const facts = ({ name, code, message, mayHaveExecuted }: KvError): unknown => ({
    name,
    code,
    message,
    mayHaveExecuted,
  });
  return Promise.all(calls.map((call) => call.catch(facts)));
}

test("puts of one turn share a request, and each has its own revision", async () => {
  const { kv, sent } = await busy((await startCluster()).client);
  const before = kv.seenRevision;
  const revisions = await burst(kv, 100);
  expect(revisions).toEqual(revisions.map((_, i) => before + 1 + i));
  expect(sent).toEqual([joinedPuts]);
  expect(kv.seenRevision).toBe(before + 100);
  expect((await kv.get("k42"))?.modRevision).toBe(revisions[42]);
});

test("a client that sends one put at a time sends it immediately and does not probe", async () => {
  const { kv, sent } = counted((await startCluster()).client);
  await kv.put("a", "");
  const second = kv.put("b", "");
  expect(sent).toEqual([put, put]);
  await second;
});

test("many or large puts are split across requests", async () => {
  const { kv, sent } = await busy((await startCluster()).client);
  const before = kv.seenRevision;
  const small = Array.from({ length: 300 }, (_, i) => kv.put(`small-${i}`, "v"));
  const large = Array.from({ length: 2 }, (_, i) => kv.put(`large-${i}`, Buffer.alloc(40_000)));
  const revisions = await Promise.all([...small, ...large]);
  expect(revisions).toEqual(revisions.map((_, i) => before + 1 + i));
  expect(sent).toEqual([joinedPuts, joinedPuts, joinedPuts, put, put]);
});

test("the largest request fits the smallest entry limit at which a group allows joining", async () => {
  const { kv, sent } = await busy((await startCluster({}, { maxEntryBytes: 100 << 10 })).client);
  const longest = "€".repeat((17 << 10) - 1);
  await Promise.all([
    kv.put("a", "x".repeat(16_370)),
    kv.put("b", "x".repeat(16_370)),
    kv.put("€", longest),
  ]);
  expect(sent).toEqual([joinedPuts]);
});

test("no later call on the same channel overtakes joined puts", async () => {
  const { client: raft } = await startCluster();
  const [one, other] = [await busy(raft), await busy(raft)];
  const revisions = await Promise.all([
    one.kv.put("a", "1"),
    one.kv.put("b", "1"),
    other.kv.delete("a"),
    one.kv.put("a", "2"),
    one.kv.put("b", "2"),
    other.kv.put("a", "3"),
    other.kv.put("b", "3"),
    one.kv.put("a", "4", { timeoutMs: 20_000 }),
  ]);
  expect(revisions).toEqual(revisions.map((_, i) => revisions[0] + i));
  expect(one.sent).toEqual([joinedPuts, joinedPuts, put]);
  expect(other.sent).toEqual([remove, joinedPuts]);
});

test("queued puts are sent before the channel closes", async () => {
  const { client: raft } = await startCluster();
  const { kv, sent } = await busy(raft);
  const calls = outcomes([kv.put("a", ""), kv.put("b", "")]);
  const closed = raft.close();
  expect(sent).toEqual([joinedPuts]);
  await Promise.all([closed, calls]);
});

test("each put has the same outcome as when sent separately, and order is kept", async () => {
  const keys = ["a", "theirs", "a/below", "b//c", "full/x", "dir/x", "dir", "theirs//", "a"];
  const ends = async (isJoined: boolean): Promise<unknown[]> => {
    const { client: raft } = await startCluster({ guard: GUARD });
    const joining = await busy(raft);
    const { kv, sent } = isJoined ? joining : counted(raft, { joinPuts: false });
    const before = joining.kv.seenRevision;
    const calls = [...keys.map((key) => kv.put(key, "v")), kv.delete("a")];
    const all = await outcomes(calls.map(async (call) => (await call) - before));
    expect(sent).toEqual([...(isJoined ? [joinedPuts] : keys.map(() => put)), remove]);
    return all;
  };
  const joined = await ends(true);
  expect(joined).toEqual(await ends(false));
  expect(joined).toMatchObject([
    1,
    { code: "DT_KV_DENIED" },
    { code: "DT_KV_PARENT_IS_VALUE" },
    { code: "DT_KV_KEY_EMPTY_SEGMENT" },
    { code: "DT_KV_QUOTA", message: expect.stringContaining("the limit is 0 keys") },
    2,
    { code: "DT_KV_IS_DIRECTORY" },
    { code: "DT_KV_DENIED" },
    3,
    4,
  ]);
});

test("all joined puts can be denied", async () => {
  const { kv } = await busy((await startCluster({ guard: GUARD })).client);
  const denied = { code: "DT_KV_DENIED" };
  const calls = [kv.put("theirs/a", ""), kv.put("theirs/b", "")];
  expect(await outcomes(calls)).toMatchObject([denied, denied]);
});

test("a request that the group rejects is not resent, and each error names its own key", async () => {
  let hasSpace = true;
  const { client: raft } = await startCluster({ hasSpace: () => hasSpace });
  const { kv, sent } = await busy(raft);
  hasSpace = false;
  const joined = await outcomes([kv.put("a", ""), kv.put("$&", "")]);
  expect(sent).toEqual([joinedPuts]);
  const separate = counted(raft, { joinPuts: false }).kv;
  expect(joined).toEqual(await outcomes([separate.put("a", ""), separate.put("$&", "")]));
  expect(joined[1]).toMatchObject({ code: "DT_RAFT_NO_SPACE", mayHaveExecuted: false });
});

test("puts with an unknown outcome are not resent", async () => {
  const cluster = await startCluster();
  const { kv, sent } = await busy(cluster.client);
  const [table] = cluster.commands;
  table?.off(joinedPuts);
  table?.on(joinedPuts, () => void cluster.closeLeader());
  const unknown = { code: "DT_RAFT_OUTCOME_UNKNOWN", mayHaveExecuted: true };
  expect(await outcomes([kv.put("a", ""), kv.put("b", "")])).toMatchObject([unknown, unknown]);
  expect(sent).toEqual([joinedPuts]);
});

test("joining continues at the next leader", async () => {
  const cluster = await startCluster({}, QUICK, 3);
  const { kv, sent } = await busy(cluster.client);
  const before = kv.seenRevision;
  await cluster.closeLeader();
  await kv.get("k0");
  expect(await burst(kv, 3)).toEqual([before + 1, before + 2, before + 3]);
  expect(sent.at(-1)).toBe(joinedPuts);
});

test.each([
  ["the server's program has not asked for it", { joinPuts: false }, {}],
  ["entries are small", {}, { maxEntryBytes: 1000 }],
])("each put is a separate request if %s", async (_, server, group) => {
  const { kv, sent } = counted((await startCluster(server, group)).client);
  for (let i = 0; i < 5; i++) {
    await burst(kv, 10);
  }
  expect(new Set(sent)).toEqual(new Set([put, PROBE]));
});

test("a request above a lowered entry limit fails, and the client sends puts separately until the limit grows", async () => {
  const cluster = await startCluster();
  const { kv, sent } = await busy(cluster.client);
  await cluster.update({ maxEntryBytes: 1000 });
  const large = (): Promise<unknown[]> =>
    outcomes(["a", "b"].map((key) => kv.put(key, "x".repeat(600))));
  const rejected = { code: "DT_RAFT_ENTRY_TOO_LARGE", mayHaveExecuted: false };
  expect(await large()).toMatchObject([rejected, rejected]);
  expect(await large()).toEqual([kv.seenRevision - 1, kv.seenRevision]);
  await cluster.update({ maxEntryBytes: 1 << 20 });
  await expect
    .poll(async () => {
      await large();
      return sent.at(-1);
    })
    .toBe(joinedPuts);
});

test("a node that disallows joining still applies joined puts, since the previous leader may have allowed them", async () => {
  const { client: raft } = await startCluster({ joinPuts: false });
  const puts = [{ key: "a", value: "1" }];
  expect(await raft.call(joinedPuts, GROUP_ID, encodeBatchPut, puts, decodeJoinedReply)).toEqual([
    1,
  ]);
});

test("the caller can modify a value as soon as put returns", async () => {
  const { kv, sent } = await busy((await startCluster()).client);
  const value = Buffer.alloc(1);
  await Promise.all([1, 2, 3].map((byte) => kv.put(`v${byte}`, value.fill(byte))));
  expect(sent).toEqual([joinedPuts]);
  expect(await Promise.all([1, 2, 3].map((byte) => kv.get(`v${byte}`)))).toMatchObject(
    [1, 2, 3].map((byte) => ({ value: Buffer.of(byte) })),
  );
});

test("each put counts separately toward maxWaitingCalls", async () => {
  const cluster = await startCluster();
  const raft = new RaftClient({ endpoints: cluster.addresses, maxWaitingCalls: 10 });
  onTestFinished(() => raft.close());
  const { kv } = await busy(raft);
  await cluster.closeLeader();
  await expect(kv.get("a", { timeoutMs: 200 })).rejects.toMatchObject({ name: "RaftError" });
  const ends = outcomes(Array.from({ length: 100 }, () => kv.put("a", "")));
  await setImmediate();
  await raft.close();
  const codes = (await ends).map((end) => (end as { readonly code: string }).code);
  expect(codes.filter((code) => code === "DT_RPC_FLOW_CONTROL")).toHaveLength(90);
});

test("each put is a separate request if the client's frames are too small for a joined response", async () => {
  const { addresses } = await startCluster();
  const raft = new RaftClient({ endpoints: addresses, rpc: { maxFrameBytes: 1024 } });
  onTestFinished(() => raft.close());
  const { kv, sent } = counted(raft);
  await kv.put("first", "");
  await setTimeout(200);
  for (let i = 0; i < 3; i++) {
    await burst(kv, 128);
  }
  expect(new Set(sent)).toEqual(new Set([put, PROBE]));
});

test("denied puts report the denial on a full disk too", async () => {
  let hasSpace = true;
  const { kv } = await busy(
    (await startCluster({ guard: GUARD, hasSpace: () => hasSpace })).client,
  );
  hasSpace = false;
  const calls = [kv.put("theirs", ""), kv.put("full/a", "")];
  expect(await outcomes(calls)).toMatchObject([{ code: "DT_KV_DENIED" }, { code: "DT_KV_QUOTA" }]);
});

test.each([{ session: true }, { joinPuts: false }])(
  "a client with %o does not probe",
  async (options) => {
    const { kv, sent } = counted((await startCluster()).client, options);
    await burst(kv, 5);
    await setImmediate();
    expect(new Set(sent)).toEqual(new Set([put]));
  },
);

test("a session cannot be combined with joined puts", async () => {
  const raft = new RaftClient({ endpoints: (await startCluster()).addresses });
  onTestFinished(() => raft.close());
  const options = { groupId: GROUP_ID, joinPuts: true, session: true };
  expect(() => new KvClient(raft, options)).toThrow("joinPuts: cannot be combined with session");
});

test("a body that is not a batch is rejected", async () => {
  const { client: raft } = await startCluster({ guard: GUARD });
  const call = raft.call(
    joinedPuts,
    GROUP_ID,
    (writer) => writer.u32(0x1_0005),
    null,
    decodeJoinedReply,
  );
  await expect(call).rejects.toMatchObject({ remoteCode: "DT_KV_REQUEST_MALFORMED" });
});
