import { AsyncLocalStorage } from "node:async_hooks";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LeaderTasks, type LeaderTerm } from "./leader-tasks.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Adds a task that calls `step` every 100 ms. */
function repeat(tasks: LeaderTasks, step: () => unknown = () => {}) {
  const seen = { terms: [] as LeaderTerm[], steps: 0, logged: [] as string[] };
  tasks.add(
    async (term) => {
      seen.terms.push(term);
      do {
        seen.steps++;
        await step();
      } while (await term.sleep(100));
    },
    (error) => seen.logged.push(String(error)),
  );
  return seen;
}

test("runs a task only while the node leads, and leaves no timer", async () => {
  const tasks = new LeaderTasks(() => {});
  const seen = repeat(tasks);
  await vi.advanceTimersByTimeAsync(1000);
  expect(seen.steps).toBe(0);
  tasks.onLeading(1);
  await vi.advanceTimersByTimeAsync(250);
  tasks.onLeading(null);
  await vi.advanceTimersByTimeAsync(0);
  expect([seen.steps, vi.getTimerCount()]).toEqual([3, 0]);
});

test.each(["resolve", "reject"] as const)(
  "a deposed leader's task ends silently if its step should %s in a later term",
  async (outcome) => {
    const tasks = new LeaderTasks(() => {});
    const late = Promise.withResolvers<void>();
    const steps = [late.promise, new Promise(() => {})];
    const seen = repeat(tasks, () => steps.shift());
    [1, null, 3].forEach((term) => tasks.onLeading(term));
    late[outcome]();
    await vi.advanceTimersByTimeAsync(5000);
    expect(seen.terms.map(({ signal }) => signal.aborted)).toEqual([true, false]);
    expect(seen).toMatchObject({ steps: 2, logged: [] });
  },
);

test("restarts a failed task, and logs a repeated failure once", async () => {
  const tasks = new LeaderTasks(() => {});
  const reasons = ["a", "a", "a"];
  tasks.onLeading(1);
  const seen = repeat(tasks, () => Promise.reject(new Error(reasons.shift() ?? "b")));
  await vi.advanceTimersByTimeAsync(4500);
  expect(seen).toMatchObject({ steps: 5, logged: ["Error: a", "Error: b"] });
});

test("wakes one task without the others", async () => {
  const tasks = new LeaderTasks(() => {});
  const [woken, other] = [repeat(tasks), repeat(tasks)];
  tasks.onLeading(1);
  await vi.advanceTimersByTimeAsync(10);
  woken.terms[0]?.wake();
  await vi.advanceTimersByTimeAsync(10);
  expect([woken.steps, other.steps]).toEqual([2, 1]);
});

test("starts a task outside the call during which the term begins", () => {
  const tasks = new LeaderTasks(() => {});
  const calls = new AsyncLocalStorage<string>();
  const stores: unknown[] = [];
  repeat(tasks, () => stores.push(calls.getStore()));
  calls.run("a call", () => tasks.onLeading(1));
  tasks.onLeading(null);
  expect(stores).toEqual([undefined]);
});
