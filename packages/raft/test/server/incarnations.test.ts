import { QUICK, until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { MemoryLog, type RaftGroup, type RaftServer } from "../../src/index.ts";
import { startServers, Sum } from "./server.kit.ts";

interface Life {
  readonly group: RaftGroup<number>;
  readonly sum: Sum;
}

async function begin(server: RaftServer, log: MemoryLog, incarnation: number): Promise<Life> {
  const sum = new Sum();
  const served = { groupId: 7, incarnation, stateMachine: sum, log, options: QUICK };
  return { group: await server.addGroup<number>(served), sum };
}

/** Retries a write at the current leader until it succeeds. */
async function add(lives: readonly Life[], amount: number): Promise<number> {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(amount);
  for (;;) {
    await until(() => lives.some(({ group }) => group.status().role === "leader"));
    const leader = lives.find(({ group }) => group.status().role === "leader");
    const sum = await new Promise<number | null>((resolve) => {
      leader?.group.propose(0, payload, 0, 4, { succeed: resolve, fail: () => resolve(null) });
    });
    if (sum !== null) {
      return sum;
    }
  }
}

test("G7 a group that reuses an id is isolated from a remaining member of the earlier group", async () => {
  const { servers } = await startServers(3);
  const logs = servers.map(() => new MemoryLog());
  const start = (server: RaftServer, incarnation: number): Promise<Life> =>
    begin(server, logs[server.nodeId - 1] as MemoryLog, incarnation);
  const before = await Promise.all(servers.map((server) => start(server, 1)));
  expect(await add(before, 1000)).toBe(1000);
  await until(() => before.every(({ sum }) => sum.value === 1000));

  const [away, ...others] = servers as [RaftServer, ...RaftServer[]];
  await Promise.all(others.map((server) => server.removeGroup(7)));
  const next = await Promise.all(others.map((server) => start(server, 2)));
  expect(await add(next, 1)).toBe(1);
  // The remaining member has more entries, campaigns, and is among the others' initial members.
  const { foreign } = away.transport.counters;
  await until(() => away.transport.counters.foreign > foreign + 10);
  await until(() => others.every((server) => server.transport.counters.foreign > 2));
  expect(before[0]?.sum.value).toBe(1000);
  expect(await add(next, 1)).toBe(2);

  await expect(start(away, 2)).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
  await away.removeGroup(7);
  const last = await start(away, 2);
  await until(() => last.sum.value === 2);
});

test("a group that every member has removed restarts under its id with the previous term and vote", async () => {
  const { servers } = await startServers(3);
  const logs = servers.map(() => new MemoryLog());
  const start = (incarnation: number): Promise<Life[]> =>
    Promise.all(servers.map((server, i) => begin(server, logs[i] as MemoryLog, incarnation)));
  let before = 0;
  for (const incarnation of [1, 2, 7]) {
    const lives = await start(incarnation);
    expect(await add(lives, incarnation)).toBe(incarnation);
    const terms = lives.map(({ group }) => group.status().term);
    expect(Math.max(...terms)).toBeGreaterThan(before);
    before = Math.max(...terms);
    await Promise.all(servers.map((server) => server.removeGroup(7)));
  }
});

test("a log of an earlier incarnation is rejected and left unchanged", async () => {
  const { servers } = await startServers(1);
  const [server] = servers as [RaftServer];
  const log = new MemoryLog();
  await add([await begin(server, log, 5)], 3);
  await server.removeGroup(7, { keepData: true });
  await expect(begin(server, log, 6)).rejects.toMatchObject({ code: "DT_LOG_FOREIGN_FILE" });
  await expect(begin(server, log, 0)).rejects.toThrow(
    "incarnation: 0 is not an integer within 1..2^53-1",
  );
  const { sum } = await begin(server, log, 5);
  await until(() => sum.value === 3);
});
