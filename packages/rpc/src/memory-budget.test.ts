import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemoryBudget } from "./memory-budget.ts";

const MIB = 1 << 20;

function budgetWith(usedMiB: number): MemoryBudget {
  const budget = new MemoryBudget(64 * MIB);
  budget.charge("requests", usedMiB * MIB);
  return budget;
}

test("keeps the last eighth for small reservations", () => {
  const budget = budgetWith(56);
  expect(budget.tryReserve("responses", MIB)).toBe(false);
  let reserved = 0;
  while (budget.tryReserve("responses", MIB / 4)) {
    reserved++;
  }
  expect([reserved, budget.used.responses, budget.exhaustedCount]).toEqual([32, 8 * MIB, 2]);
});

test("lets watches pass large waiters, and use half of the last eighth", () => {
  const budget = budgetWith(56);
  budget.wait("requests", 20 * MIB, () => {});
  let reserved = 0;
  while (budget.tryReserve("watches", MIB)) {
    reserved++;
  }
  expect(reserved).toBe(4);
  expect(budget.tryReserve("requests", 100)).toBe(true);
});

test("keeps the last eighth available while a large batch is decompressed", () => {
  const budget = budgetWith(56);
  expect(budget.tryReserve("decompression", 32 * MIB)).toBe(true);
  expect(budget.tryReserve("requests", 100)).toBe(true);
  expect(budget.tryReserve("watches", MIB)).toBe(true);
  expect(budget.tryReserve("requests", MIB)).toBe(false);
});

test("admits one oversized reservation while idle, except for history", () => {
  const budget = budgetWith(0);
  expect(budget.tryReserve("history", 100 * MIB)).toBe(false);
  expect(budget.tryReserve("requests", 100 * MIB)).toBe(true);
  expect(budget.tryReserve("requests", 1)).toBe(false);
});

test.each(["rpc", "decompression"] as const)("leaves %s a share of a full budget", (use) => {
  const budget = budgetWith(64);
  expect(budget.tryReserve(use, 9 * MIB)).toBe(true);
  expect(budget.tryReserve(use, 1)).toBe(false);
});

test("serves large waiters in order, and lets small ones pass them", async () => {
  const budget = budgetWith(64);
  const served: string[] = [];
  budget.wait("responses", 20 * MIB, () => served.push("first"));
  budget.wait("responses", MIB, () => served.push("second"));
  budget.wait("responses", 100, () => served.push("small"));
  budget.release("requests", 20 * MIB);
  expect(served).toEqual([]);
  await nextTurn();
  expect(served).toEqual(["small"]);
  expect(budget.tryReserve("responses", MIB)).toBe(false);
  budget.release("requests", 20 * MIB);
  await nextTurn();
  expect(served).toEqual(["small", "first", "second"]);
  expect(budget.used.responses).toBe(21 * MIB + 100);
});

test("reserves nothing for a cancelled waiter, and serves the next one", async () => {
  const budget = budgetWith(40);
  const served: string[] = [];
  const cancel = budget.wait("responses", 20 * MIB, () => served.push("first"));
  budget.wait("responses", MIB, () => served.push("second"));
  await nextTurn();
  cancel();
  await nextTurn();
  expect([served, budget.used.responses]).toEqual([["second"], MIB]);
});

test("serves a waiter that a callback adds in a later turn", async () => {
  const budget = budgetWith(0);
  let calls = 0;
  const again = (): void => {
    if (++calls < 3) {
      budget.wait("requests", 1, again);
    }
  };
  budget.wait("requests", 1, again);
  await nextTurn();
  expect(calls).toBe(1);
});

test("serves waiters when the limit is raised, and rejects an invalid limit", async () => {
  const budget = budgetWith(64);
  budget.wait("responses", MIB, () => {});
  await nextTurn();
  budget.limitBytes = 128 * MIB;
  await nextTurn();
  expect(budget.used.responses).toBe(MIB);
  expect(() => (budget.limitBytes = NaN)).toThrow(RangeError);
});

test("checks its holders only while it is exhausted", () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const budget = budgetWith(64);
  let checks = 0;
  budget.addHolder({ onPressure: () => checks++ });
  budget.tryReserve("requests", 1);
  vi.advanceTimersByTime(3000);
  budget.release("requests", 64 * MIB);
  vi.advanceTimersByTime(3000);
  expect([checks, vi.getTimerCount()]).toEqual([3, 0]);
});
