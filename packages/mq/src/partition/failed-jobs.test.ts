import { expect, test } from "vitest";
import { FailedJobs } from "./failed-jobs.ts";

test("a trim keeps jobs that have failed in another order than they were sent", () => {
  const failed = new FailedJobs();
  for (const [index, offset] of [5, 3, 1].entries()) {
    failed.assign(new Map([[offset, { offset, timeMs: index, index }]]));
  }
  failed.trim(2);
  expect(failed.slice(0, 10)).toEqual([3, 5]);
});
