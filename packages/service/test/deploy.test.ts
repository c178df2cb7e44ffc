import { setImmediate } from "node:timers/promises";
import { QUICK, until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { defineService, type ServiceClient } from "../src/index.ts";
import { Cluster, LEVEL_6, TIMEOUT } from "./cluster.kit.ts";
import {
  addSame,
  addUnique,
  addWithToken,
  COLUMN,
  CORRECTED,
  FAILING,
  notes,
  TABLE,
} from "./notes.kit.ts";

const V1 = notes("effects", [TABLE], addSame);
const V2 = notes("effects", [TABLE, COLUMN], addWithToken);

/** Keeps writes and reads in flight. `stop` resolves with the number of writes, and rejects if any call has failed. */
function load(client: ServiceClient<typeof V1>, lastId = 0) {
  let next = lastId;
  let isRunning = true;
  const done = Promise.all(
    [false, true, true].map(async (replica) => {
      while (isRunning) {
        expect(await client.add(++next)).toBe(1);
        await client.tokens(undefined, { replica });
      }
    }),
  );
  // `stop` reports a failure.
  done.catch(() => {});
  onTestFinished(() => void (isRunning = false));
  return { stop: () => ((isRunning = false), done.then(() => next)) };
}

describe("a service with a database", () => {
  test("adds a column that an existing write fills, and rolls back, without a failed call", async () => {
    const cluster = await Cluster.start(V1, 3);
    const client = await cluster.connect(V1);
    await client.count();
    const calls = load(client);
    await cluster.deploy(V2);
    await expect.poll(() => client.tokens()).toBeGreaterThan(0);
    await cluster.deploy(V1);
    const count = await calls.stop();
    expect(await client.count()).toBe(count);
    expect(await client.schema()).toContain("token");
    expect([1, 2, 3].map((nodeId) => cluster.logOf(nodeId)).join()).toContain("older code serves");

    // The older code also goes before a canary, whose migration cannot run yet.
    await cluster.deploy(
      notes("effects", [TABLE, COLUMN, CORRECTED], () => -1),
      [1],
    );
    const again = load(client, count);
    await cluster.deploy(V1, [2]);
    await again.stop();
  });

  test("keeps a canary from leading, so that it can be withdrawn", async () => {
    const cluster = await Cluster.start(V1, 3);
    const client = await cluster.connect(V1);
    await client.add(1);
    await cluster.deploy(V2, [1]);
    await cluster.lead(2);
    expect([
      await cluster.group(2)?.acceptsSuccessor(1),
      await cluster.group(2)?.acceptsSuccessor(3),
    ]).toEqual([false, true]);
    await until("the canary to be elected", () =>
      cluster
        .group(2)
        ?.transferLeadership(1)
        .then(
          (id) => id === 1,
          () => cluster.lead(2),
        ),
    );
    await client.add(2);
    expect(await client.schema()).not.toContain("token");
    expect(cluster.group(1)?.isLeader).toBe(false);
  });

  test("is never ready if a migration fails at its first start", async () => {
    const cluster = await Cluster.start(notes("effects", ["NOT SQL"], addWithToken), 1);
    const node = cluster.nodes.get(1)!;
    // The group has a leader for only a moment before it tries the migration.
    for (let reason = ""; !/a migration failed|closing/u.test(reason); await setImmediate()) {
      reason = await node.ready({ timeoutMs: 0 }).then(() => "ready", String);
      expect(reason).not.toBe("ready");
    }
  });

  test("stops a rolling deploy at its first node if a migration would fail", async () => {
    const cluster = await Cluster.start(V1, 3);
    const client = await cluster.connect(V1);
    await Promise.all([client.add(1), client.add(2)]);
    await cluster.run(1, notes("effects", [TABLE, COLUMN, FAILING], addWithToken));
    await expect
      .poll(() => cluster.nodes.get(1)?.ready({ timeoutMs: 0 }).catch(String))
      .toContain("UNIQUE constraint failed: notes.text (migration 3)");
    expect(await client.add(3)).toBe(1);
    await cluster.deploy(notes("effects", [TABLE, COLUMN, CORRECTED], addWithToken), [1]);
    expect(await client.schema()).not.toContain("token");
  });

  test("switches from inputs at level 7, and a later member replays none of them", async () => {
    const cluster = await Cluster.start(notes("inputs", [TABLE], addSame), 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.add(-1);
    const calls = load(client);
    await cluster.deploy(V1);
    await expect(cluster.nodes.get(1)?.ready({ timeoutMs: 0, upgraded: true })).rejects.toThrow(
      "effects in the log",
    );
    cluster.options.group = QUICK;
    await cluster.deploy(V1);
    const count = await calls.stop();
    // Until then, a node could replay a logged input with the changed write.
    for (const node of cluster.nodes.values()) {
      await node.ready({ ...TIMEOUT, upgraded: true });
    }
    await cluster.deploy(V2);
    await cluster.replace(3, 4, V2);
    await cluster.lead(4);
    expect(await client.count()).toBe(count + 1);
    expect(cluster.logs.get(4)).toEqual([]);
  });

  test("serves while a migration fails, holds back new methods, and runs the corrected migration", async () => {
    const withMethod = (migration: string) => {
      const { name, migrations, methods } = notes("effects", [TABLE, migration], addUnique);
      return defineService({
        name,
        database: "sqlite",
        migrations: migrations as string[],
        methods: ({ read }) => ({ ...methods, isUnique: read(() => true) }),
      });
    };
    const cluster = await Cluster.start(V1, 1);
    const client = await cluster.connect(withMethod(FAILING));
    await Promise.all([client.add(1), client.add(2)]);
    await cluster.run(1, withMethod(FAILING));
    await expect(client.isUnique()).rejects.toThrow(
      /DT_SERVICE_UNSUPPORTED.*UNIQUE constraint failed/u,
    );
    expect(await client.add(3)).toBe(1);
    await cluster.deploy(V1);
    expect(await client.count()).toBe(3);
    await cluster.deploy(withMethod(CORRECTED));
    expect(await client.isUnique()).toBe(true);
  });

  test("applies a write that exceeds an entry", async () => {
    const Heavy = defineService({
      name: "heavy",
      database: "sqlite",
      migrations: ["CREATE TABLE t (bytes)"],
      methods: ({ write, read }) => ({
        fill: write(z.int(), (db, count) => {
          for (let at = 0; at < count; at++) {
            void db.run`INSERT INTO t VALUES (${Buffer.alloc(100_000, at)})`;
          }
        }),
        size: read((db) => db.get`SELECT sum(length(bytes)) AS size FROM t`?.["size"]),
      }),
    });
    const cluster = await Cluster.start(Heavy, 3);
    const client = await cluster.connect(Heavy);
    await Promise.all([client.fill(1), client.fill(60), client.fill(2)]);
    await cluster.lead(2);
    expect(await client.size()).toBe(6_300_000);
  });
});

test("a node is ready when every shard has caught up, and the first calls wait for their shards", async () => {
  const Counts = defineService({
    name: "counts",
    state: () => ({ count: 0 }),
    shards: 12,
    methods: ({ write }) => ({ add: write(z.string(), (state) => ++state.count) }),
  });
  const cluster = await Cluster.start(Counts, 2);
  const client = await cluster.connect(Counts);
  await Promise.all(Array.from({ length: 50 }, (_, at) => client.add(`key ${at}`)));
  const node = cluster.nodes.get(1)!;
  await node.ready(TIMEOUT);
  const isReady = () =>
    node.ready({ timeoutMs: 0 }).then(
      () => "ready",
      (error: unknown) => String(error),
    );
  await cluster.group(1, 13)?.close();
  await expect
    .poll(isReady)
    .toMatch(/DT_SERVICE_UNAVAILABLE.*shard 11 \(group 13\) is not running/u);
  await cluster.stop(2);
  await expect.poll(isReady).toContain("the config group has");
  const waiting = node.ready().catch(String);
  await cluster.stop(1);
  expect(await waiting).toContain("it is closing");
});
