import { expect, it } from "vitest";
import { InSyncTracker } from "./in-sync-tracker.ts";

it("drops a replica that lags for a whole interval, until it catches up", () => {
  const slow = { nodeId: 3, matchIndex: 5 };
  const progress = [{ nodeId: 2, matchIndex: 10 }, slow];
  const status = { groupId: 7, nodeId: 1, commitIndex: 10, progress };
  const tracker = new InSyncTracker(() => [status]);
  tracker.sample();
  expect(tracker.report()).toEqual([{ groupId: 7, nodeIds: [1, 2, 3] }]);
  status.commitIndex = 20;
  tracker.sample();
  expect(tracker.report()[0]?.nodeIds).toEqual([1, 2]);
  slow.matchIndex = 10;
  expect(tracker.report()[0]?.nodeIds).toEqual([1, 2, 3]);
});
