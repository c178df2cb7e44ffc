import { createHash } from "node:crypto";

import { expect, test } from "vitest";

import {
  FiberChannel,
  FiberCondition,
  FiberLock,
  SeededPolicy,
  sleep,
  yieldNow,
  type FiberGen,
} from "../src/index.ts";
import { World } from "./world.ts";

/** Runs a mix of all primitives. The schedule depends only on the policy and the clock. */
function traceOf(seed: number): { hash: string; events: string[] } {
  const world = new World({ policy: new SeededPolicy(seed), turnBudget: 7 });
  const events: string[] = [];
  const note = (event: string): void => {
    events.push(`${world.clock.nowMs()} ${event}`);
  };
  const channel = new FiberChannel<string>(3, "channel");
  const condition = new FiberCondition("condition");
  const lock = new FiberLock("lock");
  for (let id = 0; id < 4; id++) {
    world.group.start(`producer ${id}`, () => produce(id));
    world.group.start(`consumer ${id}`, () => consume(id), { daemon: true });
    world.group.start(`waiter ${id}`, () => wait(id));
    world.group.post(() => note(`task ${id}`));
  }

  function* produce(id: number): FiberGen<void> {
    for (let i = 0; i < 10; i++) {
      yield* channel.put(`${id}.${i}`);
      yield* (id + i) % 3 === 0 ? sleep(i) : yieldNow();
    }
    note(`producer ${id} done`);
  }

  function* consume(id: number): FiberGen<void> {
    for (let item = yield* channel.take(); item !== null; item = yield* channel.take()) {
      note(`consumer ${id} got ${item}`);
      condition.signal();
    }
  }

  function* wait(id: number): FiberGen<void> {
    for (let i = 0; i < 5; i++) {
      note(`waiter ${id} ${yield* condition.wait(id + i)}`);
      yield* lock.hold(function* () {
        note(`waiter ${id} holds`);
        yield* sleep(1);
      });
    }
  }

  world.clock.advance(500);
  world.group.requestShutdown();
  world.clock.runUntilIdle();
  expect(world.group.isEnded).toBe(true);
  expect(world.clock.pendingTimerCount).toBe(0);
  const hash = createHash("sha256").update(events.join("\n")).digest("hex");
  return { hash, events };
}

test("the same seed produces the same events", () => {
  for (let seed = 0; seed < 10; seed++) {
    expect(traceOf(seed).events).toEqual(traceOf(seed).events);
  }
});

test("a seed's run is stable across versions", () => {
  // If these hashes change, recorded seeds no longer reproduce their runs.
  expect([1, 2, 3].map((seed) => traceOf(seed).hash.slice(0, 16))).toEqual([
    "c3024ba1601c1eed",
    "4501e8dd59ca5d28",
    "e15f729133307d2c",
  ]);
});

test("different seeds produce different runs of the same work", () => {
  const runs = Array.from({ length: 30 }, (_, seed) => traceOf(seed));
  expect(new Set(runs.map((run) => run.hash)).size).toBe(30);
  const received = runs.map(
    ({ events }) => events.filter((event) => event.includes(" got ")).length,
  );
  expect(new Set(received)).toEqual(new Set([40]));
});
