import { expect, test } from "vitest";
import { nextRandom, randomBetween, seedRandom } from "../../core/random.ts";
import { CallQueue } from "./call-queue.ts";
import type { ClientCall } from "./client-call.ts";

test("keeps calls in order after arbitrary removals", () => {
  let random = seedRandom(7, 1);
  const below = (limit: number): number => {
    random = nextRandom(random);
    return randomBetween(random, 0, limit);
  };
  const queue = new CallQueue();
  let expected: ClientCall[] = [];
  let nowMs = 0;
  for (let step = 0; step < 50_000; step++) {
    const what = below(100);
    if (what < 55) {
      const call = { queueSlot: -1, deadlineMs: nowMs + below(10_000) } as ClientCall;
      queue.push(call);
      expected.push(call);
    } else if (what < 80) {
      const call = queue.shift();
      expect(call).toBe(expected[0] ?? null);
      if (call !== null && what < 60) {
        queue.unshift(call);
      } else {
        expected.shift();
      }
    } else if (what < 99) {
      const [call] = expected.splice(below(Math.max(1, expected.length)), 1);
      if (call !== undefined) {
        queue.remove(call);
        queue.remove(call);
      }
    } else {
      nowMs += 50;
      expect(queue.takeExpired(nowMs)).toEqual(expected.filter((call) => call.deadlineMs <= nowMs));
      expected = expected.filter((call) => call.deadlineMs > nowMs);
    }
    expect(queue.count).toBe(expected.length);
  }
  expect(expected.length).toBeGreaterThan(1024);
});
