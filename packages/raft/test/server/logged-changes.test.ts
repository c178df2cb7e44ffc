import { Readable } from "node:stream";
import { addService, jsonService, unary } from "@dt/rpc";
import { STEADY, TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  asServiceError,
  createGroupClient,
  createStateMachine,
  type EntryCursor,
  type GroupOptions,
  MemoryLog,
  MemorySnapshotStore,
  RaftClient,
  RaftError,
  type ReplicatedState,
} from "../../src/index.ts";
import { simulateStateMachine } from "../../testing/index.ts";
import { startServers } from "./server.kit.ts";

/** Node 1 leads at first. */
async function start<M extends ReplicatedState<object, never, unknown>>(
  machines: M[],
  options: GroupOptions = {},
) {
  const { servers, members } = await startServers(machines.length, null, {}, { logger: null });
  const groups = await Promise.all(
    machines.map((stateMachine, at) =>
      servers[at]!.addGroup({
        groupId: 1,
        stateMachine,
        log: new MemoryLog(),
        snapshots: new MemorySnapshotStore(),
        options: { ...STEADY, ...options },
        firstLeader: 1,
      }),
    ),
  );
  await until(() => groups[0]!.isLeader);
  return { servers, members, groups };
}

const list = () =>
  createStateMachine({
    state: [] as unknown[],
    apply: (items, count: number) => items.push(Array.from({ length: count }, Math.random)),
  });

test("the first write of a new group runs only on the leader", async () => {
  const machines = [list(), list(), list()];
  await start(machines);
  await machines[0]!.write(1);
  const copy = await machines[0]!.read((items) => items);
  await expect.poll(() => machines.map(({ state }) => state)).toEqual([copy, copy, copy]);
});

test("changes that exceed an entry are logged in parts, and keep the order of writes", async () => {
  const machines = [list(), list(), list()];
  await start(machines, { maxEntryBytes: 4096 });
  const counts = [1, 2000, 1, 3000, 1];
  expect(await Promise.all(counts.map(machines[0]!.write))).toEqual([1, 2, 3, 4, 5]);
  const copy = await machines[0]!.read((items) => items);
  await expect.poll(() => machines[2]!.state).toEqual(copy);
});

test("at level 7, the leader's state replaces what the commands of level 6 have left, and no write is lost", async () => {
  const machines = [list(), list(), list()];
  const { groups } = await start(machines, { maxLevel: 6 });
  await machines[0]!.write(1);
  await until(() => machines[1]!.state.length === 1);
  expect(machines[1]!.state).not.toEqual(machines[0]!.state);
  groups.forEach((group) => group.updateOptions({ maxLevel: 7 }));
  let count = 1;
  const load = async () => {
    while (groups[0]!.appliedLevel < 7) {
      await machines[0]!.write(1);
      count++;
    }
  };
  await Promise.all([load(), load(), load()]);
  expect(await machines[0]!.write(1)).toBe(count + 1);
  const copy = await machines[0]!.read((items) => items);
  await expect.poll(() => machines.map(({ state }) => state)).toEqual([copy, copy, copy]);
  // No later version runs the commands again.
  await until(() => groups.every((group) => group.status().snapshot !== null));
});

test("a version's new field is readable at once, and reaches replicas of the old version", async () => {
  const version = (state: { stock: number; sold?: number[] }) =>
    createStateMachine({ state, apply: (own, n: number) => own.sold?.push(n) ?? (own.stock += n) });
  const machines = [version({ stock: 0 }), version({ stock: 99, sold: [] }), version({ stock: 0 })];
  const { groups } = await start(machines);
  await machines[0]!.write(5);
  await expect.poll(() => machines[1]!.state).toEqual({ stock: 5, sold: [] });
  await groups[0]!.transferLeadership(2);
  await machines[1]!.write(1);
  await expect.poll(() => machines[2]!.state).toEqual({ stock: 5, sold: [1] });
});

test("existing state gets a new nested field once, and no field that a write has deleted", async () => {
  type Shop = { stats: Record<string, number>; stock: Record<string, number> | null };
  const version = (state: Shop) =>
    createStateMachine({
      state,
      apply(own, name: string) {
        own.stats[name]! += 5;
        delete own.stats["old"];
        own.stock = null;
      },
    });
  const next = () => version({ stats: { sales: 0, old: 1, refunds: 0 }, stock: { pears: 1 } });
  const machines = [version({ stats: { sales: 0, old: 1 }, stock: {} }), next(), next()];
  const { groups } = await start(machines);
  await machines[0]!.write("sales");
  await expect
    .poll(() => machines[1]!.state)
    .toEqual({ stats: { sales: 5, refunds: 0 }, stock: null });
  await groups[0]!.transferLeadership(2);
  await machines[1]!.write("refunds");
  await groups[1]!.transferLeadership(3);
  await machines[2]!.write("refunds");
  await expect
    .poll(() => machines[0]!.state)
    .toEqual({ stats: { sales: 5, refunds: 10 }, stock: null });
});

test("a state that a command of level 6 has made unsavable stays readable, and writes name the cause", async () => {
  const machine = createStateMachine({
    state: [] as URL[],
    apply: (urls, text: string) => urls.push(new URL(text)),
  });
  const { groups } = await start([machine], { maxLevel: 6 });
  await machine.write("https://example.com/");
  groups[0]!.updateOptions({ maxLevel: 7 });
  await until(() => groups[0]!.appliedLevel === 7);
  await expect(machine.write("https://example.org/")).rejects.toMatchObject({
    message: expect.stringContaining("an instance of URL"),
    mayHaveExecuted: false,
  });
  expect(await machine.read((urls) => urls.map(({ host }) => host))).toEqual(["example.com"]);
});

test.for([6, 7])(
  "at level %i, a write that its handler does not await is applied once",
  async (maxLevel) => {
    const machine = list();
    const { servers, members } = await start([machine], { maxLevel });
    const Items = jsonService("Items", { add: unary<number, void>() });
    const writes: Promise<unknown>[] = [];
    addService(servers[0]!.commands(1), Items, {
      add(count) {
        if (writes.push(machine.write(count)) === 1) {
          throw asServiceError(new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term: 1 }));
        }
      },
    });
    const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
    onTestFinished(() => client.close());
    await createGroupClient(Items, client, { groupId: 1, session: true }).add(1);
    expect(await Promise.all(writes)).toEqual([1, 1]);
  },
);

test("the simulation rejects a command that stores a class", async () => {
  await expect(
    simulateStateMachine(1, {
      create: () =>
        createStateMachine({ state: [] as unknown[], apply: (all) => all.push(new Error()) }),
      command: () => ({ payload: Buffer.alloc(0) }),
      state: (machine) => machine.state,
    }),
  ).rejects.toThrow("an instance of Error");
});

test("the stored formats of level 7 open", async () => {
  const machine = createStateMachine({ state: {} as Record<string, unknown>, apply() {} });
  // The state { rows: Map { "a" => { n: 1 } }, keys: Set { { k: 1 } } }, with the first part of an entry.
  await machine.restoreSnapshot!(
    Readable.from([
      Buffer.from(
        "/w9BBkkESQBvIgRyb3dzOyIBYW8iAW5JAnsBOgIiBGtleXMnbyIBa0kCewEsAXsCQQIiBHJvd3MiBGtleXMkAAIiAWFBAiIBYkEBXAoRWyJhIiwiYiIsWzcsIjIiXSwkAAEkAAIkAAY=",
        "base64",
      ),
    ]),
    7,
  );
  const apply = (bizType: number, payload: string | Buffer) => {
    const buf = Buffer.from(payload);
    let left = 1;
    const entry = { bizType, buf, start: 0, end: buf.length, level: 7, next: () => left-- > 0 };
    const results: unknown[] = [];
    machine.applyBatch(entry as EntryCursor, results);
    return results[0];
  };
  apply(2, '#b 1\n[["v",0,"rows"],["v",1,"a"]],[[0,2,"n",2]]]');
  expect(apply(1, "#b 2\n")).toEqual({ commandCrc: 7, text: "2" });
  const objects = [
    ["v", 0, "rows"],
    ["v", 0, "keys"],
    ["k", 2, 0],
    ["a", [], ["number", "NaN"], ["bigint", "7"], [3]],
    ["h", "length", 2, "1", true],
    ["m", "at", [7]],
    ["d", 5],
    ["s", [9]],
    ["Uint8Array", "AQI="],
    ["o", "list", [4], "holes", [5], "map", [6], "set", [8]],
  ];
  const changes = [
    [1, 1, "a"],
    [0, 1, "b", [10]],
    [2, 2],
    [3, 4, 0, 1, "x"],
    [0, 9, 1, "CQ=="],
  ];
  apply(1, JSON.stringify(["b", "c", [0, ""], objects, changes]));
  const b = {
    list: ["x", NaN, 7n, { k: 1 }],
    holes: Object.assign([], { 1: true }),
    map: new Map([["at", new Date(5)]]),
    set: new Set([Uint8Array.of(1, 9)]),
  };
  expect(machine.state).toEqual({ rows: new Map([["b", b]]), keys: new Set() });
  const state = Buffer.from("ff0f6f22016149027b01", "hex");
  apply(1, Buffer.concat([Buffer.from('=["c","d",{"fields":["a"]}]\n'), state]));
  expect(machine.state).toEqual({ a: 1 });
});
