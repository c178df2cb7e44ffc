import { expect, test } from "vitest";
import { OffsetIndex } from "../../../partition/offset-index.ts";
import { applyChange, newQueue } from "../../../partition/work-queues.ts";
import { WorkPlan } from "./work-plan.ts";

test.each<[string, (plan: WorkPlan) => unknown]>([
  ["unread", (plan) => (plan.nextOffset = 0)],
  ["waiting", (plan) => plan.control.setWaiting(0, true)],
  ["in a range", (plan) => plan.ranges.add(0, 1)],
])("rejects an open job that is also %s, unless it is stored that way", (_, misplace) => {
  const queue = newQueue([]);
  const newPlan = () => new WorkPlan(queue, 0, 1, new OffsetIndex());
  const plan = newPlan();
  plan.give(plan.nextOffset++, 1000);
  plan.assertOnePlace();
  misplace(plan);
  expect(() => plan.assertOnePlace()).toThrow("job 0 must be in one place");

  applyChange(queue, plan.change("mail")!, 0);
  const next = newPlan();
  next.give(0, 1000);
  next.ranges.add(1, 1);
  expect(() => next.assertOnePlace()).not.toThrow();
});
