import { getHeapStatistics } from "node:v8";

import { needs } from "@dt/test-kit";
import { expect, test } from "vitest";

import { FiberCondition, sleep } from "../src/index.ts";
import { World } from "./world.ts";

interface HeapCounters {
  /** Missing in older versions of Node. */
  readonly total_allocated_bytes?: number;
}

function allocatedBytes(): number | undefined {
  const statistics: HeapCounters = getHeapStatistics();
  return statistics.total_allocated_bytes;
}

/** Bytes allocated per round of `body` after JIT warm-up. */
function bytesPerRound(world: World, body: (rounds: number) => void): number {
  const rounds = 50_000;
  let least = Infinity;
  for (let i = 0; i < 5; i++) {
    const before = allocatedBytes() ?? 0;
    body(rounds);
    world.clock.runUntilIdle();
    least = Math.min(least, ((allocatedBytes() ?? 0) - before) / rounds);
  }
  return least;
}

const canCount = allocatedBytes() !== undefined;

test(
  "waiting on a condition and waking allocates almost nothing",
  needs("a Node that counts allocated bytes", canCount),
  () => {
    const world = new World();
    const ping = new FiberCondition("ping");
    const pong = new FiberCondition("pong");
    const bytes = bytesPerRound(world, (rounds) => {
      world.group.start("answers", function* () {
        for (let i = 0; i < rounds; i++) {
          yield* ping.wait();
          pong.signal();
        }
      });
      world.group.start("asks", function* () {
        for (let i = 0; i < rounds; i++) {
          ping.signal();
          yield* pong.wait();
        }
      });
    });
    expect(bytes).toBeLessThan(32);
  },
);

test(
  "a timeout allocates one timer object",
  needs("a Node that counts allocated bytes", canCount),
  () => {
    const world = new World();
    const condition = new FiberCondition("condition");
    const bytes = bytesPerRound(world, (rounds) => {
      world.group.start("waits", function* () {
        for (let i = 0; i < rounds; i++) {
          yield* condition.wait(1000);
        }
      });
      world.group.start("signals", function* () {
        for (let i = 0; i < rounds; i++) {
          yield* sleep(0);
          condition.signal();
        }
      });
    });
    expect(bytes).toBeLessThan(400);
  },
);
