import type { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { defineService, type Method, type StateBuilders } from "../src/index.ts";
import { simulateService } from "../src/testing/index.ts";
import { holdsInDatabase, holdsInMemory } from "./holds.kit.ts";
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

const SEEDS = (process.env["SIM_SEED"] ?? "1,7").split(",").map(Number);

describe.each(SEEDS)("with seed %i, the simulation", (seed) => {
  const load = {
    seed,
    write: (random: SimRandom) => ["add", random.int(0, 2 ** 30)] as const,
    read: () => ["tokens", undefined] as const,
  };

  test("switches to a database, and deploys changed writes, a rollback, and a failing and a corrected migration", async () => {
    const first = notes("effects", [TABLE], addSame);
    const report = await simulateService(notes("inputs", [TABLE], addSame), {
      ...load,
      deploys: [
        first,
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

  test("rejects a changed write whose input is logged", async () => {
    const deploys = [notes("inputs", [TABLE], addUnique)];
    await expect(
      simulateService(notes("inputs", [TABLE], addSame), { ...load, deploys }),
    ).rejects.toThrow("a write has changed");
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
  const twice = (write: Write, previous?: Method) =>
    write(z.int(), (state) => void (state.count += 2), { version: 2, previous });
  const double = (state: Counter) => void (state.count *= 2);

  test("deploys a failing migration, its rollback, its correction and a new version of a write to state in memory", async () => {
    const failing = counter(once, (state) => {
      double(state);
      throw new Error("a typing error");
    });
    const deploys = [
      failing,
      counter(once),
      failing,
      counter(once, double),
      counter((write) => twice(write, once(write)), double),
      counter(twice, double),
    ];
    expect((await simulateService(counter(once), { ...load, deploys })).writes).toBeGreaterThan(
      200,
    );
  });

  test("rejects a read that changes the state", async () => {
    const service = defineService({
      name: "counter",
      state: (): Counter => ({ count: 0 }),
      methods: ({ write, read }) => ({ add: once(write), tokens: read((state) => ++state.count) }),
    });
    await expect(simulateService(service, load)).rejects.toThrow("a read changed the state");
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
