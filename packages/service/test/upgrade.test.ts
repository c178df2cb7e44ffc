import { inspect } from "node:util";
import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { defineService, type StateBuilders, type Database } from "../src/index.ts";
import { Cluster, LEVEL_6, loggingInputs } from "./cluster.kit.ts";
import { openReplica } from "./replica.kit.ts";

const FIRST = "CREATE TABLE items (name TEXT)";
const first = ({ write, read }: StateBuilders<Database>) => ({
  add: write(z.string(), (db, name) => void db.run`INSERT INTO items (name) VALUES (${name})`),
  columns: read((db) =>
    db.all<{ name: string }>`SELECT name FROM pragma_table_info('items')`.map(({ name }) => name),
  ),
});
const V1 = loggingInputs(
  defineService({ name: "items", database: "sqlite", migrations: [FIRST], methods: first }),
);
const second = (migration: string) =>
  loggingInputs(
    defineService({
      name: "items",
      database: "sqlite",
      migrations: [FIRST, migration],
      methods: (builders) => ({
        ...first(builders),
        price: builders.write(
          z.int(),
          (db, price) => db.run`UPDATE items SET price = ${price}`.changes,
        ),
        total: builders.read((db) => db.get`SELECT sum(price) AS total FROM items`),
      }),
    }),
  );
const V2 = second("ALTER TABLE items ADD price");
const unsupported = (text: string) => ({
  code: "DT_SERVICE_UNSUPPORTED",
  mayHaveExecuted: false,
  message: expect.stringContaining(text) as unknown,
});

describe("an upgrade of logged inputs", () => {
  test("enables new methods and migrations when the last member has them", async () => {
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V2);
    await client.add("apple");
    await expect(client.price(1)).rejects.toMatchObject(unsupported("has no method price"));

    await cluster.run(1, V2);
    await cluster.run(2, V2);
    await cluster.stop(3);
    await client.add("pear");
    await expect(client.price(1)).rejects.toMatchObject(unsupported("node 3"));
    expect(await client.columns()).toEqual(["name"]);

    await cluster.run(3, V2);
    await until("the migration", async () => (await client.columns()).includes("price"));
    expect(await client.price(2)).toBe(2);

    // What is enabled needs only a majority.
    await cluster.lead(3);
    await cluster.stop(3);
    expect(await client.price(3)).toBe(2);
    expect(await client.total()).toEqual({ total: 6 });

    await cluster.run(3, V1);
    await expect
      .poll(() => inspect(cluster.logs.get(3), { depth: 5 }))
      .toContain("DT_SERVICE_VERSION");
    expect(await client.total()).toEqual({ total: 6 });
  });

  test("whose migration fails leaves the old methods working, and can be corrected", async () => {
    const cluster = await Cluster.start(V1, 1, LEVEL_6);
    const client = await cluster.connect(V2);
    await client.add("apple");
    await client.add("apple");
    await cluster.run(
      1,
      second("ALTER TABLE items ADD price; CREATE UNIQUE INDEX names ON items (name)"),
    );
    await expect(client.price(1)).rejects.toMatchObject(unsupported("UNIQUE constraint failed"));
    expect(await client.columns()).toEqual(["name"]);
    await client.add("pear");
    await cluster.run(1, V2);
    expect(await client.price(1)).toBe(3);
  });
});

test("a migration of state in memory that fails in an entry of 0.3.0 is undone", async () => {
  const fail = (list: number[]) => {
    list.push(1);
    throw new Error("too late");
  };
  const service = defineService({
    name: "list",
    state: (): number[] => [],
    migrations: [fail],
    methods: () => ({}),
  });
  const { apply, replica } = await openReplica(service);
  expect(apply(0, Buffer.from('["migration 1"]'))).toContain("DT_SERVICE_FAILED");
  expect(replica.backend.state).toEqual([]);
});

test("state in memory is migrated once, and a renamed write keeps its entries", async () => {
  type Counter = { count: number };
  const state = (): Counter => ({ count: 0 });
  const Old = defineService({
    name: "counter",
    state,
    methods: ({ write }) => ({ add: write((counter) => ++counter.count) }),
  });
  const renamed = (migrate: (counter: Counter) => void) =>
    defineService({
      name: "counter",
      state,
      migrations: [migrate],
      methods: ({ write, read }) => ({
        increment: write((counter) => ++counter.count, { id: "add" }),
        get: read(({ count }) => count),
      }),
    });
  const New = renamed((counter) => (counter.count *= 100));
  const cluster = await Cluster.start(Old, 1);
  const old = await cluster.connect(Old);
  await old.add();

  await cluster.run(1, New);
  const client = await cluster.connect(New);
  expect(await client.get()).toBe(100);
  expect(await old.add()).toBe(101);
  await cluster.run(1, New);
  expect(await client.increment()).toBe(102);
});

describe("state in memory", () => {
  type Shop = { sales: number; fees?: number; old?: number };
  const shop = (initial: Shop, ...migrations: ((state: Shop) => unknown)[]) =>
    defineService({
      name: "shop",
      state: () => ({ ...initial }),
      migrations,
      methods: ({ write, read }) => ({
        sell: write((state) => void (state.sales++, state.fees !== undefined && state.fees++)),
        all: read((state) => state),
      }),
    });

  test("gets a new field of the initial state, but none that a migration has deleted", async () => {
    const drop = (state: Shop) => delete state.old;
    const cluster = await Cluster.start(shop({ sales: 0, old: 1 }, drop), 1);
    const client = await cluster.connect(shop({ sales: 0 }));
    await client.sell();
    for (const fees of [10, 20]) {
      await cluster.run(1, shop({ sales: 0, old: 1, fees }, drop));
      await client.sell();
    }
    expect(await client.all()).toEqual({ sales: 3, fees: 12 });
  });

  test("gets a new field of a nested object", async () => {
    const version = (stats: Shop) =>
      defineService({
        name: "shop",
        state: () => ({ stats: { ...stats } }),
        methods: ({ write }) => ({
          sell: write(({ stats: own }) => (own.sales++, "fees" in stats && (own.fees! += 5), own)),
        }),
      });
    const cluster = await Cluster.start(version({ sales: 0 }), 1);
    const client = await cluster.connect(version({ sales: 0 }));
    await client.sell();
    await cluster.run(1, version({ sales: 0, fees: 0 }));
    expect(await client.sell()).toEqual({ sales: 2, fees: 5 });
  });

  test.for([
    ["a new state", ({ sales, ...rest }: Shop) => ({ ...rest, total: sales })],
    ["a promise", () => Promise.reject(new Error("late"))],
  ] as const)("rejects a migration that returns %s", async ([what, migration]) => {
    const cluster = await Cluster.start(shop({ sales: 0 }, migration), 1);
    await expect(cluster.nodes.get(1)?.ready()).rejects.toThrow(`a migration returned ${what}`);
  });
});
