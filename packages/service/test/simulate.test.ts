import { describe, expect, test } from "vitest";
import * as z from "zod";
import { defineService } from "../src/index.ts";
import { simulateService } from "../src/testing/index.ts";
import { VARIANTS } from "./seats.kit.ts";

for (const { state, seats } of VARIANTS) {
  test(`a correct service with state in ${state} passes`, async () => {
    const report = await simulateService(seats(), {
      seed: 1,
      write: (random) => ["book", { seat: random.int(0, 300), user: random.pick(["ann", ""]) }],
    });
    expect(report.writes).toBeGreaterThan(100);
    expect(report.restores).toBeGreaterThan(0);
  });
}

test("the simulated shard runs the writes of every key", async () => {
  const ran = new Set<number>();
  const service = defineService({
    name: "sharded",
    shards: 16,
    state: () => ({}),
    methods: ({ write }) => ({ run: write(z.int(), (_, key) => void ran.add(key)) }),
  });
  await simulateService(service, { seed: 1, write: (random) => ["run", random.int(1, 4)] });
  expect(ran).toEqual(new Set([1, 2, 3, 4]));
});

describe("the simulation rejects", () => {
  test("a timer that stays due", async () => {
    const service = defineService({
      name: "broken",
      state: () => ({}),
      methods: ({ write }) => ({ run: write(() => {}), tick: write(() => {}, { dueAt: () => 0 }) }),
    });
    await expect(
      simulateService(service, { seed: 1, write: () => ["run", undefined] }),
    ).rejects.toThrow("tick: a timer stays due");
  });

  type State = { items: unknown[] };

  test.each<[string, (state: State, value: number) => unknown, RegExp]>([
    [
      "a class in the state",
      ({ items }) => void (items[0] = new URLSearchParams()),
      /an instance of URLSearchParams/u,
    ],
    ["an unexpected error", () => JSON.parse("{") as unknown, /run: method failed/u],
    ["a new state", ({ items }) => ({ items: [...items, 1] }), /returned a new state/u],
  ])("%s", async (_, run, message) => {
    const service = defineService({
      name: "broken",
      state: (): State => ({ items: [] }),
      methods: ({ write }) => ({ run: write(z.int(), run) }),
    });
    await expect(
      simulateService(service, { seed: 1, write: (random) => ["run", random.int(0, 9)] }),
    ).rejects.toThrow(message);
  });
});
