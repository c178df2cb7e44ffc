import { expect, test } from "vitest";

import * as fiber from "../src/index.ts";

test("exports these names and no others", () => {
  expect(Object.keys(fiber).toSorted()).toEqual([
    "Dispatcher",
    "FiberChannel",
    "FiberCondition",
    "FiberError",
    "FiberFuture",
    "FiberLock",
    "FiberReadWriteLock",
    "FifoPolicy",
    "GroupBudgetPolicy",
    "NodeClock",
    "PerfKind",
    "PriorityPolicy",
    "SeededPolicy",
    "VirtualClock",
    "formatDump",
    "fromPromise",
    "join",
    "sleep",
    "sleepUntilShutdown",
    "toPromise",
    "yieldNow",
  ]);
});
