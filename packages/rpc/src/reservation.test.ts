import { beforeEach, expect, it, vi } from "vitest";
import { memoryBudget } from "./memory-budget.ts";
import { Reservation } from "./reservation.ts";

const MIB = 1 << 20;

beforeEach(() => {
  const { limitBytes } = memoryBudget;
  const { requests } = memoryBudget.used;
  memoryBudget.limitBytes = 1024 * MIB;
  return () => {
    memoryBudget.limitBytes = limitBytes;
    expect(memoryBudget.used.requests).toBe(requests);
  };
});

it("waits for the budget until another reservation is closed", async () => {
  const [first, second, third] = [1, 2, 3].map(() => new Reservation("requests")) as [
    Reservation,
    Reservation,
    Reservation,
  ];
  expect([first.tryGrow(600 * MIB), second.tryGrow(600 * MIB)]).toEqual([true, false]);
  const waits = [second.grow(600 * MIB), third.grow(600 * MIB)];
  third.close();
  first.close();
  expect(await Promise.all(waits)).toEqual([true, false]);
  expect([second.bytes, third.tryGrow(1)]).toEqual([600 * MIB, false]);
  second.close();
});

it.each([
  [MIB, 0],
  [1000, 1],
])("with %i of 8 MiB transferred per check, reports %i stalls in six checks", (bytes, stalls) => {
  const memory = new Reservation("requests");
  const onStall = vi.fn<() => void>();
  memory.resize(8 * MIB);
  memory.awaitClient(onStall);
  for (let check = 0; check < 6; check++) {
    memory.noteTransfer(bytes);
    memory.onPressure();
  }
  memory.close();
  expect(onStall).toHaveBeenCalledTimes(stalls);
});

it("gives up after its own wait time, and holds nothing then", async () => {
  using first = new Reservation("requests");
  using second = new Reservation("requests", 1);
  first.resize(600 * MIB);
  expect([await second.grow(600 * MIB), second.bytes]).toEqual([false, 0]);
});
