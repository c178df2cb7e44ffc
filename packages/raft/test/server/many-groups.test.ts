import { QUICK, until } from "@dt/test-kit";
import { expect, test } from "vitest";
import {
  MemoryLog,
  MemorySnapshotStore,
  type Proposal,
  type RaftGroup,
  type RaftServer,
  type SnapshotSource,
  type StateMachine,
} from "../../src/index.ts";
import { startServers, Sum } from "./server.kit.ts";

/** Set GROUPS=1000 for a larger run. */
const GROUPS = Number(process.env["GROUPS"] ?? 24);
const ONE = Buffer.from([0, 0, 0, 1]);

const ids = Array.from({ length: GROUPS }, (_, i) => i + 1);

function leads(group: RaftGroup<number>): boolean {
  return group.stopped === null && group.status().role === "leader";
}

/** Adds 1. Returns the new sum, or null if the write failed. */
function addOne(group: RaftGroup<number>): Promise<number | null> {
  return new Promise((resolve) => {
    const proposal: Proposal<number> = { succeed: resolve, fail: () => resolve(null) };
    group.propose(0, ONE, 0, ONE.length, proposal);
  });
}

test("G2 when a host that leads a third of the groups dies, only those groups change leaders", async () => {
  const { servers } = await startServers(3);
  const groupsOf = async (groupId: number): Promise<RaftGroup<number>[]> =>
    Promise.all(
      servers.map((server) =>
        server.addGroup<number>({ groupId, stateMachine: new Sum(), log: new MemoryLog() }),
      ),
    );
  const all = await Promise.all(ids.map(groupsOf));
  const wantedOf = (groupId: number): number => (groupId % 3) + 1;
  await Promise.all(
    all.map(async (members, i) => {
      const wanted = members[wantedOf(i + 1) - 1] as RaftGroup<number>;
      while (!leads(wanted)) {
        // Retry after a timeout or a leader change.
        await until(() => members.some(leads));
        await members
          .find(leads)
          ?.transferLeadership(wanted.nodeId)
          .catch(() => {});
      }
    }),
  );
  const [dying, ...others] = servers as [RaftServer, ...RaftServer[]];
  const kept = all.filter((_, i) => wantedOf(i + 1) !== dying.nodeId);
  const terms = (): number[] => kept.map(([, member]) => member?.status().term ?? 0);
  const before = terms();
  await dying.close(0);
  await until(() => all.every((members) => members.some(leads)));
  expect(terms()).toEqual(before);
  const sums = await Promise.all(
    all.map((members) => addOne(members.find(leads) as RaftGroup<number>)),
  );
  expect(sums).toEqual(ids.map(() => 1));
  expect(others.map((server) => server.groups().length)).toEqual([GROUPS, GROUPS]);
}, 0);

/** Restoring its snapshot waits for `gate`. */
class SlowSum extends Sum implements StateMachine<number> {
  readonly #gate: Promise<void>;

  constructor(gate: Promise<void>) {
    super();
    this.#gate = gate;
  }

  takeSnapshot(): SnapshotSource {
    let left: Buffer | null = Buffer.from(`${this.value}`);
    return {
      next: () => {
        const chunk = left;
        left = null;
        return chunk;
      },
      close: () => {},
    };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    await this.#gate;
    for await (const chunk of chunks) {
      this.value = Number(chunk);
    }
  }
}

test("G8 at startup, no group waits for another group's snapshot", async () => {
  const { servers } = await startServers(1);
  const [server] = servers as [RaftServer];
  const stores = ids.map(() => ({ log: new MemoryLog(), snapshots: new MemorySnapshotStore() }));
  const start = (groupId: number, gate: Promise<void>) => {
    const sum = new SlowSum(gate);
    const stored = stores[groupId - 1] as (typeof stores)[0];
    const served = { groupId, stateMachine: sum, ...stored, options: QUICK };
    return server.addGroup<number>(served).then((group) => ({ group, sum }));
  };
  const open = Promise.resolve();
  for (const groupId of ids) {
    const { group } = await start(groupId, open);
    await until(() => leads(group));
    expect(await addOne(group)).toBe(1);
    await group.takeSnapshot();
    await server.removeGroup(groupId, { keepData: true });
  }
  const { promise: gate, resolve: openGate } = Promise.withResolvers<void>();
  const [first, ...others] = ids.map((groupId) => start(groupId, groupId === 1 ? gate : open));
  for (const { group } of await Promise.all(others)) {
    await until(() => leads(group));
    expect(await addOne(group)).toBe(2);
  }
  expect(server.groups()).toHaveLength(GROUPS - 1);
  openGate();
  expect((await first)?.sum.value).toBe(1);
}, 0);

test("G13 a busy group does not starve the others", async () => {
  const { servers } = await startServers(1);
  const [server] = servers as [RaftServer];
  const groups = await Promise.all(
    ids.map((groupId) =>
      server.addGroup<number>({
        groupId,
        stateMachine: new Sum(),
        log: new MemoryLog(),
        options: QUICK,
      }),
    ),
  );
  await until(() => groups.every(leads));
  const [busy, ...others] = groups as [RaftGroup<number>, ...RaftGroup<number>[]];
  let applied = 0;
  let isOver = false;
  const again: Proposal<number> = {
    succeed: (sum) => {
      applied = sum;
      if (!isOver) {
        busy.propose(0, ONE, 0, ONE.length, again);
      }
    },
    fail: () => {},
  };
  const UNDER_WAY = 1000;
  for (let i = 0; i < UNDER_WAY; i++) {
    busy.propose(0, ONE, 0, ONE.length, again);
  }
  await until(() => applied > 10 * UNDER_WAY);
  const waits: number[] = [];
  for (const group of [...others, ...others]) {
    const before = applied;
    await addOne(group);
    waits.push(applied - before);
  }
  isOver = true;
  expect(Math.max(...waits)).toBeLessThan(10 * UNDER_WAY);
}, 0);

test("G16 a host that is not a member of a group cannot disrupt it", async () => {
  const { members, servers } = await startServers(3);
  const [first, second, stranger] = servers as [RaftServer, RaftServer, RaftServer];
  const join = (server: RaftServer, groupId: number, of: typeof members) =>
    server.addGroup<number>({
      groupId,
      members: of,
      stateMachine: new Sum(),
      log: new MemoryLog(),
      options: QUICK,
    });
  // The three hosts share another group, so they are connected.
  const shared = await Promise.all(servers.map((server) => join(server, 1, members)));
  const two = members.slice(0, 2);
  const pair = await Promise.all([first, second].map((server) => join(server, 2, two)));
  await until(() => pair.some(leads) && shared.some(leads));
  const leader = pair.find(leads) as RaftGroup<number>;
  expect(await addOne(leader)).toBe(1);
  const outside = await join(stranger, 2, members);
  const { term } = leader.status();
  await until(() => outside.status().role === "preCandidate");
  for (let i = 2; i < 50; i++) {
    expect(await addOne(leader)).toBe(i);
  }
  expect([leads(outside), outside.status().commitIndex]).toEqual([false, 0]);
  expect(leader.status().term).toBe(term);
}, 0);
