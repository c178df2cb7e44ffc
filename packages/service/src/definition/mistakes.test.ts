import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import type { connect, ServiceClient } from "../client/connect.ts";
import type { Database, SqliteDatabase, SqlValue } from "../sqlite/database.ts";
import { defineService } from "./define-service.ts";
import type {
  Method,
  Methods,
  ReplicatedService,
  RpcService,
  Schema,
  StateBuilders,
} from "./service.ts";

const state = () => new Map<string, number>();
const Keyed = z.object({ account: z.string() });

test("a method that always fails does not compile", () => {
  const methods = ({ write, read }: StateBuilders<object>): Methods => ({
    // @ts-expect-error An async write.
    deferred: write(Keyed, async () => 1),
    // @ts-expect-error A map.
    all: read(() => new Map<string, number>()),
    // @ts-expect-error A date in a row.
    row: read(z.int(), (_, id) => ({ id, at: new Date(0) })),
  });
  expect(() => defineService({ name: "shop", state, methods })).toThrow("must be synchronous");
});

test("ReturnType gives a service, although a call with the wrong builder does not", () => {
  expectTypeOf<ReturnType<typeof defineService>>().toEqualTypeOf<RpcService>();
  const methods = ({ read }: StateBuilders<object>) => ({ get: read(() => 1) });
  const define = () => defineService({ name: "a", methods });
  expectTypeOf(define).returns.toHaveProperty("mistake");
  expect(define).toThrow("must be created with call");
});

test("a misspelt shardBy does not compile with database", () => {
  const services: ReplicatedService[] = [
    // Its callers may pass the option `shard`.
    defineService({
      name: "a",
      state,
      shards: 2,
      shardBy: "acount",
      methods: ({ write }) => ({ add: write(Keyed, (map, { account }) => map.has(account)) }),
    }),
    // @ts-expect-error No input has this field.
    defineService({
      name: "a",
      database: "sqlite",
      shards: 2,
      shardBy: "acount",
      methods: ({ write }) => ({ add: write(Keyed, (db) => db.run`SELECT 1`) }),
    }),
  ];
  expect(services.map(({ shardBy }) => shardBy)).toEqual(["acount", "acount"]);
});

test("a substitute for a database needs no values", () => {
  const methods = ({ read }: StateBuilders<Database>) => ({
    count: read((db) => db.all`SELECT 1`.length),
  });
  const service = defineService({ name: "a", database: "sqlite", methods });
  type Client = ServiceClient<typeof service>;
  expectTypeOf<keyof Database>().toEqualTypeOf<"get" | "all" | "run">();
  expectTypeOf<Awaited<ReturnType<typeof connect<typeof service>>>>().toEqualTypeOf<Client>();
  expect(Object.keys(service.methods)).toEqual(["count"]);
});

test("definitions that can run correctly compile, and keep their types", () => {
  interface Tree {
    readonly children: readonly Tree[];
    readonly seen?: Date;
  }
  const generic = <T>(schema: Schema<T>, value: T) =>
    defineService({
      name: "a",
      state,
      shardBy: "key",
      methods: ({ write }) => ({ put: write(schema, () => value) }),
    });
  const wrap = <M extends Methods>(
    methods: (builders: StateBuilders<object>) => M,
  ): ReplicatedService<M> =>
    defineService({ name: "a", state: () => ({}), shardBy: "account", methods });
  const concrete = defineService({
    name: "a",
    database: "sqlite",
    shardBy: "account",
    methods: ({ write, read }) => ({
      open: write(Keyed, (db, { account }) => db.get<Record<string, SqlValue>>`SELECT ${account}`),
      tree: read((): Tree => ({ children: [] })),
      parsed: read(z.string(), (_, text) => JSON.parse(text) as unknown),
      none: read(() => [] as never[]),
      pair: read(() => ["a", 1] as const),
      fail: write(() => {
        throw new Error("always");
      }),
    }),
  });
  const pair: readonly ["a", 1] = concrete.methods.pair.run();
  const scalars = defineService({
    name: "a",
    state,
    shardBy: "account",
    methods: ({ read }) => ({ get: read(z.string(), () => 1) }),
  });
  const services: ReplicatedService[] = [generic(z.int(), 1), wrap(() => ({})), concrete, scalars];
  expect([services.length, pair]).toEqual([4, ["a", 1]]);
});

test("a result that is JSON only if it is null compiles, except with database", () => {
  const at = null as Date | null;
  const strict = ({ read }: StateBuilders<SqliteDatabase>): Methods => ({
    // @ts-expect-error A date or null.
    last: read(() => at),
  });
  const services: ReplicatedService[] = [
    defineService({ name: "a", database: "sqlite", methods: strict }),
    defineService({ name: "a", state, methods: ({ read }) => ({ last: read(() => at) }) }),
  ];
  expect(services).toHaveLength(2);
});

test("a result that is JSON only if it is empty compiles, except with database", () => {
  const result = { rows: [] as { at: Date }[], byName: {} as Record<string, Date> };
  const strict = ({ read }: StateBuilders<SqliteDatabase>): Methods => ({
    // @ts-expect-error Dates in an array.
    rows: read(() => result.rows),
    // @ts-expect-error Dates in a record.
    byName: read(() => result.byName),
  });
  const services: ReplicatedService[] = [
    defineService({ name: "a", database: "sqlite", methods: strict }),
    defineService({ name: "a", state, methods: ({ read }) => ({ all: read(() => result) }) }),
  ];
  expect(services.map(({ methods }) => Object.keys(methods))).toEqual([
    ["rows", "byName"],
    ["all"],
  ]);
});

test.for(["read", "write"])("a condition can choose %s as the builder", (kind) => {
  const { methods } = defineService({
    name: "a",
    state,
    methods: ({ read, write }) => ({
      has: (kind === "read" ? read : write)(Keyed, (map, { account }) => map.has(account)),
    }),
  });
  expectTypeOf(methods.has).toExtend<Method<{ account: string }, boolean>>();
  expect(methods.has.kind).toBe(kind);
});
