import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { MemoryLog, RaftServer, type Member, type RaftGroup } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { Relay } from "./relay.kit.ts";
import { Sum } from "./server.kit.ts";

const HOST = "127.0.0.1";
const OPTIONS = { heartbeatMs: 40, tickMs: 10 };
const GROUPS = [1, 2];
const MIB = 1 << 20;

interface Node {
  readonly server: RaftServer;
  readonly groups: readonly RaftGroup<number>[];
}

/** A node with both groups that listens on `port`, regardless of its member address. */
async function startNode(
  { nodeId }: Member,
  members: readonly Member[],
  port: number,
  logs: readonly MemoryLog[],
  rpcClient: object = {},
): Promise<Node> {
  const server = new RaftServer({
    clusterId: "test",
    nodeId,
    members,
    listen: { host: HOST, port },
    rpcClient: { pingIntervalMs: 100, peerTimeoutMs: 1000, reconnectMaxMs: 100, ...rpcClient },
  });
  onTestFinished(() => server.close(0));
  const groups = await Promise.all(
    GROUPS.map((groupId, i) =>
      server.addGroup<number>({
        groupId,
        stateMachine: new Sum(),
        log: logs[i] ?? new MemoryLog(),
        options: OPTIONS,
      }),
    ),
  );
  await server.listen();
  return { server, groups };
}

/** Nodes that reach one another through relays. */
async function startRelayed(count: number, rpcClient: object = {}) {
  const ports = await freePorts(2 * count);
  const members = ports.slice(0, count).map((port, i) => ({ nodeId: i + 1, host: HOST, port }));
  const logs = members.map(() => GROUPS.map(() => new MemoryLog()));
  const started = members.map(async (member, i) => {
    const port = ports[count + i] ?? 0;
    const relay = await Relay.start(member, { host: HOST, port });
    return { relay, port, ...(await startNode(member, members, port, logs[i] ?? [], rpcClient)) };
  });
  return { members, logs, nodes: await Promise.all(started) };
}

async function leaderOf(nodes: readonly Node[], groupId: number): Promise<RaftGroup<number>> {
  const members = nodes.flatMap(({ groups }) => groups[groupId - 1] ?? []);
  const leader = (): RaftGroup<number> | undefined =>
    members.find((group) => group.status().role === "leader");
  await until(() => leader() !== undefined);
  return leader() as RaftGroup<number>;
}

/** Resolves when the entry is applied at the leader. */
function add(group: RaftGroup<number>, bytes = 4): Promise<number> {
  return new Promise((succeed, fail) => {
    group.propose(0, Buffer.alloc(bytes), 0, bytes, { succeed, fail });
  });
}

function read(group: RaftGroup<number>): Promise<void> {
  return new Promise((ready, fail) => {
    group.read({ ready, fail }, false);
  });
}

const lastOf = (group: RaftGroup<number> | undefined): number => group?.status().lastIndex ?? 0;

test("N5 a node whose connections hang is reconnected and catches up", async () => {
  const { nodes } = await startRelayed(3);
  const leaders = await Promise.all(GROUPS.map((groupId) => leaderOf(nodes, groupId)));
  await Promise.all(leaders.map((leader) => add(leader)));
  const lost = nodes.find(({ groups }) => groups.every((group) => !leaders.includes(group)));
  const { relay, groups } = lost ?? (nodes[0] as (typeof nodes)[0]);
  const { taken } = relay;
  relay.hang();
  // No group waits for the unreachable node.
  for (let i = 0; i < 20; i++) {
    await Promise.all(GROUPS.map(async (groupId) => add(await leaderOf(nodes, groupId))));
  }
  const written = await Promise.all(GROUPS.map((groupId) => leaderOf(nodes, groupId)));
  await until(() => groups.every((group, i) => lastOf(group) >= lastOf(written[i])));
  expect(relay.taken).toBeGreaterThan(taken);
});

test("N9 heartbeats and reads overtake entries queued for a slow receiver", async () => {
  const { nodes } = await startRelayed(2);
  const leader = await leaderOf(nodes, 1);
  await add(leader);
  const slow = nodes.find(({ server }) => server.nodeId !== leader.nodeId);
  const follower = slow?.groups[0];
  const { relay } = slow as (typeof nodes)[0];
  relay.bytesPerSecond = 10_000;
  const writes = Array.from({ length: 8 }, () => add(leader, MIB));
  await until(() => lastOf(leader) > 8);
  for (let i = 0; i < 10; i++) {
    await read(leader);
  }
  // The follower confirmed each read before it received the first entry.
  expect(lastOf(follower)).toBeLessThan(lastOf(leader) - 7);
  relay.bytesPerSecond = Number.POSITIVE_INFINITY;
  await Promise.all(writes);
  expect(lastOf(follower)).toBe(lastOf(leader));
});

test("a backlog for a slow receiver does not fill the send buffer, which would drop appends", async () => {
  const { nodes } = await startRelayed(2, { maxSendBufferBytes: 4 * MIB, peerTimeoutMs: 60_000 });
  const leader = await leaderOf(nodes, 1);
  await add(leader);
  const { server } = nodes[leader.nodeId - 1] as Node;
  const slow = nodes.find((node) => node.server !== server) as (typeof nodes)[0];
  const link = server.transport.links.to(slow.server.nodeId);
  await until(() => link?.client.isConnected === true && link.urgent.isConnected);
  slow.relay.bytesPerSecond = 100_000;
  for (let i = 0; i < 16; i++) {
    const before = lastOf(leader);
    void Promise.allSettled([add(leader, MIB)]);
    await until(() => lastOf(leader) > before || leader.status().role !== "leader");
  }
  expect(link?.client.connection?.bufferedBytes).toBeLessThan(4 * MIB);
  slow.relay.bytesPerSecond = Number.POSITIVE_INFINITY;
});

test("N13 a moved member is reached once its groups have the new address, without other restarts", async () => {
  const { members, logs, nodes } = await startRelayed(3);
  const [moving, ...others] = nodes as [(typeof nodes)[0], ...typeof nodes];
  await Promise.all(GROUPS.map(async (groupId) => add(await leaderOf(nodes, groupId))));
  await moving.server.close(0);
  const [port = 0] = await freePorts(1);
  const voters = members.map((member) => (member.nodeId === 1 ? { ...member, port } : member));
  const moved = await startNode(voters[0] as Member, voters, port, logs[0] ?? []);
  // The node has announced its address and may lead before the groups are updated.
  const all = [moved, ...others];
  const leaders = await Promise.all(GROUPS.map((groupId) => leaderOf(all, groupId)));
  await Promise.all(leaders.map((leader) => leader.changeMembers({ voters, observers: [] })));
  await until(() =>
    all.every(({ groups }) => groups.every((group, i) => lastOf(group) >= lastOf(leaders[i]))),
  );
});

test("a returning member finds a leader that has moved", async () => {
  const { members, logs, nodes } = await startRelayed(3);
  const [away, stays, moving] = nodes as [(typeof nodes)[0], (typeof nodes)[0], (typeof nodes)[0]];
  await Promise.all(GROUPS.map(async (groupId) => add(await leaderOf(nodes, groupId))));
  await away.server.close(0);
  await moving.server.close(0);
  moving.relay.hang();
  const [port = 0] = await freePorts(1);
  const voters = members.map((member) => (member.nodeId === 3 ? { ...member, port } : member));
  const moved = await startNode(voters[2] as Member, voters, port, logs[2] ?? []);
  const there = [stays, moved];
  for (const groupId of GROUPS) {
    const leader = await leaderOf(there, groupId);
    await leader.changeMembers({ voters, observers: [] });
    if (leader.nodeId !== 3) {
      await leader.transferLeadership(3);
    }
  }
  const back = await startNode(members[0] as Member, members, away.port, logs[0] ?? []);
  await until(() =>
    back.groups.every((group, i) => lastOf(group) >= lastOf(moved.groups[i]) && lastOf(group) > 0),
  );
});

test("an undefined link option selects the default of member links", async () => {
  const [port = 0, other = 0] = await freePorts(2);
  const members = [port, other].map((each, i) => ({ nodeId: i + 1, host: HOST, port: each }));
  // The default of @dt/rpc would be too long for the peer timeout of member links.
  const rpcClient = { pingIntervalMs: undefined } as object;
  const server = new RaftServer({ clusterId: "test", nodeId: 1, members, rpcClient });
  onTestFinished(() => server.close(0));
  await server.addGroup({ groupId: 1, stateMachine: new Sum(), log: new MemoryLog() });
  await expect(server.listen()).resolves.toBeDefined();
});

test("a new member that loses its connection to the leader before it knows the members reconnects", async () => {
  const [front = 0, back = 0, port = 0] = await freePorts(3);
  const first = { nodeId: 1, host: HOST, port: front };
  const second = { nodeId: 2, host: HOST, port };
  const relay = await Relay.start(first, { host: HOST, port: back });
  const old = await startNode(first, [first], back, []);
  const leader = await leaderOf([old], 1);
  await add(leader);
  const lines: unknown[] = [];
  const log = (_fields: unknown, line: unknown): void => void lines.push(line);
  const server = new RaftServer(
    {
      clusterId: "test",
      nodeId: 2,
      members: [],
      listen: { host: HOST, port },
      rpcClient: { pingIntervalMs: 100, peerTimeoutMs: 1000 },
    },
    { logger: { debug: log, info: log, warn: log, error: log } },
  );
  onTestFinished(() => server.close(0));
  await server.listen();
  await leader.changeMembers({ voters: [first], observers: [second] });
  await until(() => lines.includes("member connected"));
  relay.hang();
  await until(() => lines.includes("member disconnected"));
  const group = await server.addGroup({
    groupId: 1,
    stateMachine: new Sum(),
    log: new MemoryLog(),
    options: OPTIONS,
  });
  await until(() => lastOf(group) === lastOf(leader));
  expect(group.configuration.observers).toEqual([2]);
});
