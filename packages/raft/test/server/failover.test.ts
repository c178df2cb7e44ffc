import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import type { RpcClient } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemoryLog, RaftClient, RaftServer, type RaftServerConfig } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { Relay } from "./relay.kit.ts";
import { Sum } from "./server.kit.ts";

const GROUPS = [1, 2, 3, 4, 5, 6];
/** No timeout expires during a test, so only a hint can cause an election. */
const PATIENT = { electionTimeoutMinMs: 3_600_000, electionTimeoutMaxMs: 3_700_000 };
const FAST = { electionTimeoutMinMs: 600, electionTimeoutMaxMs: 700, heartbeatMs: 40, tickMs: 10 };

/** Three nodes, each behind a proxy. Node 1 leads all groups, which are quiescent. */
async function start(config: Partial<RaftServerConfig> = {}) {
  const addresses = (await freePorts(6)).map((port) => ({ host: "127.0.0.1", port }));
  const members = addresses.slice(3).map((address, at) => ({ ...address, nodeId: at + 1 }));
  const relays = await Promise.all(members.map((each, at) => Relay.start(each, addresses[at]!)));
  const servers = members.map(
    ({ nodeId }, at) =>
      new RaftServer({
        clusterId: "test",
        nodeId,
        members,
        listen: addresses[at]!,
        ...config,
      }),
  );
  onTestFinished(async () => void (await Promise.all(servers.map((server) => server.close(0)))));
  for (const server of servers) {
    const options = server.nodeId === 1 ? { ...FAST, checkQuorum: false } : { ...FAST, ...PATIENT };
    for (const groupId of GROUPS) {
      await server.addGroup({
        groupId,
        stateMachine: new Sum(),
        log: new MemoryLog(),
        options,
        firstLeader: 1,
      });
    }
    await server.listen();
  }
  const isConnected = (): boolean =>
    servers.every((server) =>
      members.every(
        ({ nodeId }) => nodeId === server.nodeId || server.transport.connectedPeer(nodeId),
      ),
    );
  await until(
    () => isConnected() && servers.every((server) => server.quiescentGroups === GROUPS.length),
  );
  return {
    servers,
    relays,
    isConnected,
    leaders: () => servers[2]!.groups().map((group) => group.status().leaderId),
    crash: async () => {
      // Without connections, the node cannot transfer its leadership.
      await servers[0]!.transport.close();
      relays[0]!.close();
    },
  };
}

test("the groups of a crashed node elect leaders on both other nodes without a timeout", async () => {
  const { leaders, crash } = await start();
  await crash();
  await expect.poll(leaders).toEqual([3, 2, 3, 2, 3, 2]);
});

test.for([undefined, false])(
  "failoverBehindProxy %s decides whether a proxy that accepts and closes starts a failover",
  async (failoverBehindProxy) => {
    const { servers, relays, leaders } = await start({ failoverBehindProxy });
    const refusals = vi.spyOn(servers[2]!.groups()[0]!, "onRefused");
    const closing = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    onTestFinished(() => void closing.close());
    await once(closing, "listening");
    await servers[0]!.transport.close();
    relays[0]!.target = { host: "127.0.0.1", port: (closing.address() as AddressInfo).port };
    relays[0]!.reset();
    await until(() => refusals.mock.calls.length >= 5);
    await expect
      .poll(() => leaders().map((id) => id > 1))
      .toEqual(GROUPS.map(() => failoverBehindProxy !== false));
  },
);

test("they elect the node of the higher priority", async () => {
  const { leaders, crash } = await start({ leaderPriority: (nodeId) => (nodeId === 2 ? 0 : 1) });
  await crash();
  await expect.poll(leaders).toEqual(GROUPS.map(() => 3));
});

test("neither resets nor a stopped proxy depose a running leader", async () => {
  const { servers, relays, isConnected, leaders } = await start();
  for (let round = 0; round < 3; round++) {
    const before = relays.map(({ taken }) => taken);
    relays.forEach((relay) => relay.reset());
    await until(() => relays.every(({ taken }, at) => taken >= before[at]! + 4) && isConnected());
  }
  const refusals = servers.slice(1).map((server) => vi.spyOn(server.groups()[0]!, "onRefused"));
  relays[0]!.close();
  await until(() => refusals.every(({ mock }) => mock.calls.length >= 3));
  expect(leaders()).toEqual(GROUPS.map(() => 1));
});

test("a stalled TLS handshake counts as a failed MTU probe", async () => {
  const members = (await freePorts(2)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const silent = createServer((socket) => socket.on("error", () => {}).resume()).listen(members[1]);
  onTestFinished(() => void silent.close());
  await using server = new RaftServer({
    clusterId: "test",
    nodeId: 1,
    members,
    rpcClient: { tls: {} },
  });
  await server.addGroup({ groupId: 1, stateMachine: new Sum(), log: new MemoryLog() });
  await server.listen();
  await expect.poll(() => server.transport.links.failedProbes).toBeGreaterThan(0);
});

test("a waiting call expires once if the new leader's connection closes at its discovery", async () => {
  const [port = 0] = await freePorts(1);
  const member = { nodeId: 1, host: "127.0.0.1", port };
  await using server = new RaftServer({ clusterId: "test", nodeId: 1, members: [member] });
  const group = await server.addGroup({
    groupId: 1,
    stateMachine: new Sum(),
    log: new MemoryLog(),
  });
  await server.listen();
  await until(() => group.leader());
  await using client = new RaftClient({ endpoints: [member] });
  const rpc = (await client.connectTo(member)) as RpcClient;
  const send = rpc.start.bind(rpc);
  const spy = vi.spyOn(rpc, "start").mockImplementation((...args) => {
    if (args[0] === 9999) {
      spy.mockRestore();
      void rpc.connection?.close();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 310);
    }
    send(...args);
  });
  const call = (timeoutMs: number) =>
    client
      .call(
        9999,
        1,
        () => {},
        null,
        () => null,
        { timeoutMs },
      )
      .catch(({ code }) => code);
  // A second rejection would be unhandled.
  const [, second] = await Promise.all([call(2000), call(300)]);
  expect(second).toBe("DT_RAFT_NO_LEADER");
});
