import { expect, test } from "vitest";
import { SnapshotPolicy } from "./snapshot-policy.ts";

test("a snapshot is due by entries, bytes or time, but never without a new entry", () => {
  const options = { snapshotEveryEntries: 100, snapshotEveryBytes: 5000, snapshotEveryMs: 1000 };
  const policy = new SnapshotPolicy(options, 10, 0);
  expect(policy.isDue(109, 4999, 999)).toBe(false);
  expect(policy.isDue(110, 0, 0)).toBe(true);
  expect(policy.isDue(11, 5000, 0)).toBe(true);
  expect(policy.isDue(11, 0, 1000)).toBe(true);
  expect(policy.isDue(10, 9000, 9000)).toBe(false);
  policy.taken(110, 5000, 1000);
  expect(policy.isDue(209, 9999, 1999)).toBe(false);
  expect(policy.isDue(210, 9999, 1999)).toBe(true);
});
