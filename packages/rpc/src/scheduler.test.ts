import { setImmediate as nextTurn } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { Lane, pace, scheduler } from "./scheduler.ts";

/** Only the work of a test advances this clock. */
let nowMs = 0;
/** The milliseconds of work in each turn, by name. */
let turns: Record<string, number>[] = [];

beforeEach(async () => {
  await nextTurn();
  nowMs += 1000;
  turns = [{}];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  let counter = setImmediate(function count() {
    turns.push({});
    counter = setImmediate(count);
  });
  return () => {
    clearImmediate(counter);
    clock.mockRestore();
  };
});

function work(name: string, ms = 1) {
  const turn = turns.at(-1) as Record<string, number>;
  turn[name] = (turn[name] ?? 0) + ms;
  nowMs += ms;
}

function longTask(lane: Lane, name: string, ms: number) {
  return new Promise<void>((resolve) => {
    let leftMs = ms;
    lane.defer(function task() {
      do {
        work(name);
      } while (--leftMs > 0 && scheduler.hasTime());
      return leftMs > 0 ? lane.defer(task) : resolve();
    });
  });
}

const total = (turn: Record<string, number>) => Object.values(turn).reduce((a, b) => a + b, 0);
const spent = (name: string) => turns.reduce((sum, turn) => sum + (turn[name] ?? 0), 0);

test.each([1, 8, 40])("%i busy lanes share one deadline", async (count) => {
  const names = Array.from({ length: count }, (_, at) => `lane ${at}`);
  await Promise.race(names.map((name) => longTask(new Lane("long"), name, 200)));
  expect(Math.min(...names.map(spent))).toBeGreaterThan(190);
  while (names.some((name) => spent(name) < 200)) {
    await nextTurn();
  }
  expect(Math.max(...turns.map(total))).toBeLessThanOrEqual(17);
});

test("a lane with many tasks gets no more time than a lane with one", async () => {
  const crowded = new Lane("long");
  const many = Array.from({ length: 100 }, () => longTask(crowded, "many", 10));
  await longTask(new Lane("long"), "one", 100);
  expect(spent("many")).toBeLessThan(120);
  await Promise.all(many);
});

test("small requests go first in each turn, and do not starve long work", async () => {
  const long = longTask(new Lane("long"), "long", 5);
  const lane = new Lane("small");
  const small = Array.from({ length: 10 }, async () => {
    await new Promise<void>((resolve) => lane.defer(resolve));
    work("small", 100);
  });
  await long;
  expect(Object.keys(turns.find((turn) => "long" in turn) ?? {})).toEqual(["small", "long"]);
  expect(spent("small")).toBeLessThan(1000);
  await Promise.all(small);
});

test("new work, urgent work and the lanes together end near the deadline", async () => {
  const long = longTask(new Lane("long"), "long", 100);
  while (scheduler.hasTime()) {
    work("new");
  }
  while (scheduler.admitUrgent(1000)) {
    work("urgent");
  }
  await long;
  expect([spent("new"), spent("urgent")]).toEqual([15, 15]);
  expect(turns.find((turn) => "long" in turn)).toEqual({ long: 5 });
});

test("paced steps count by the clock if their estimate is too low", async () => {
  const steps = async () => {
    for (let step = 0; step < 20; step++) {
      await pace(1);
      work("step", 5);
    }
  };
  await Promise.all([steps(), steps(), steps()]);
  expect(Math.max(...turns.map(total))).toBeLessThanOrEqual(40);
});

test("long steps run in order over several turns, and small steps pass them", async () => {
  const done: string[] = [];
  const steps = ["a", "b", "c"].map(async (name) => {
    await pace(100_000);
    done.push(name);
  });
  await pace(1);
  done.push("small");
  await Promise.all(steps);
  expect(done).toEqual(["a", "small", "b", "c"]);
});

test("a canceled task does not run, and a task that is deferred twice runs once", async () => {
  const lane = new Lane("long");
  const [kept, canceled] = [vi.fn<() => void>(), vi.fn<() => void>()];
  [kept, canceled, kept].forEach((task) => lane.defer(task));
  lane.cancel(canceled);
  await longTask(lane, "last", 1);
  expect([kept.mock.calls.length, canceled.mock.calls.length]).toEqual([1, 0]);
});
