import type { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { defineService, type Method, type StateBuilders } from "../src/index.ts";
import { simulateService } from "../src/testing/index.ts";
import { holdsInDatabase, holdsInMemory } from "./holds.kit.ts";
import { addSame, addWithToken, COLUMN, CORRECTED, FAILING, notes, TABLE } from "./notes.kit.ts";

const SEEDS = (process.env["SIM_SEED"] ?? "1,7").split(",").map(Number);

describe.each(SEEDS)("with seed %i, the simulation", (seed) => {
  const load = {
    seed,
    write: (random: SimRandom) => ["add", random.int(0, 2 ** 30)] as const,
    read: () => ["tokens", undefined] as const,
  };

  test("deploys changed writes, a rollback, and a failing and a corrected migration", async () => {
    const first = notes("effects", [TABLE], addSame);
    const report = await simulateService(first, {
      ...load,
      deploys: [
        notes("effects", [TABLE, COLUMN], addWithToken),
        first,
        notes("effects", [TABLE, COLUMN, FAILING], addWithToken),
        notes(
          "effects",
          [TABLE, COLUMN, `${CORRECTED}; ALTER TABLE notes ADD size INTEGER`],
          (db, id) => {
            addWithToken(db, id);
            return db.run`UPDATE notes SET size = length(text) WHERE id = ${id}`.changes;
          },
        ),
      ],
    });
    expect(report.writes).toBeGreaterThan(200);
  });

  test("rejects a last version whose migration fails", async () => {
    const deploys = [notes("effects", [TABLE, FAILING], addSame)];
    await expect(
      simulateService(notes("effects", [TABLE], addSame), { ...load, deploys }),
    ).rejects.toThrow("UNIQUE constraint failed");
  });

  type Counter = { count: number };
  type Write = StateBuilders<Counter>["write"];
  const counter = (
    add: (write: Write) => Method<number>,
    ...migrations: ((state: Counter) => void)[]
  ) =>
    defineService({
      name: "counter",
      state: (): Counter => ({ count: 0 }),
      migrations,
      methods: ({ write, read }) => ({ add: add(write), tokens: read(({ count }) => count) }),
    });
  const once = (write: Write) => write(z.int(), (state) => void (state.count += 1));
  const random = (write: Write) => write(z.int(), (state) => (state.count += Math.random()));
  const double = (state: Counter) => void (state.count *= 2);

  test("deploys a failing migration, its rollback, its correction and a changed write to state in memory", async () => {
    const failing = counter(once, (state) => {
      double(state);
      throw new Error("a typing error");
    });
    const deploys = [
      failing,
      counter(once),
      failing,
      counter(once, double),
      counter(random, double),
      counter(once),
    ];
    expect((await simulateService(counter(once), { ...load, deploys })).writes).toBeGreaterThan(
      200,
    );
  });

  test("undoes what a read changes", async () => {
    const service = defineService({
      name: "counter",
      state: (): Counter => ({ count: 0 }),
      methods: ({ write, read }) => ({ add: once(write), tokens: read((state) => ++state.count) }),
    });
    expect((await simulateService(service, load)).writes).toBeGreaterThan(100);
  });
});

test.each([
  ["in memory, after a deploy that adds them", holdsInMemory(false), [holdsInMemory()]],
  ["in a database", holdsInDatabase(), []],
] as const)("timers run %s", async (_, service, deploys) => {
  const report = await simulateService(service as ReturnType<typeof holdsInMemory>, {
    seed: 2,
    deploys,
    write: (random) => ["hold", random.int(0, 2000)],
  });
  expect(report.timerRuns).toBeGreaterThan(10);
});
