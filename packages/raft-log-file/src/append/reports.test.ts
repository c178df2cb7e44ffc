import type { Write } from "@dt/raft";
import { afterEach, expect, test, vi } from "vitest";
import { Reports } from "./reports.ts";
import { queuedWrite } from "./write-queue.ts";

const WRITE: Write = {
  io: { term: 1, sequence: 1 },
  hardState: null,
  reset: null,
  truncateFrom: 0,
  batches: [],
};

afterEach(() => void vi.unstubAllGlobals());

test("all logs report in one microtask, and a callback that throws does not block the others", () => {
  const tasks: (() => void)[] = [];
  vi.stubGlobal("queueMicrotask", (task: () => void) => tasks.push(task));
  const notified: string[] = [];
  for (const names of [["a1", "throws", "a3"], ["b1"], ["c1", "c2"]]) {
    const reports = new Reports();
    for (const name of names) {
      const done = (): void => {
        if (name === "throws") {
          throw new Error("the callback failed");
        }
        notified.push(name);
      };
      reports.push(queuedWrite(WRITE, done, null));
    }
    reports.runSoon();
  }
  expect([tasks.length, notified]).toEqual([1, []]);
  expect(tasks[0]).toThrow("the callback failed");
  tasks[1]?.();
  expect([tasks.length, notified]).toEqual([2, ["a1", "a3", "b1", "c1", "c2"]]);
});
