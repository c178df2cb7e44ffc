import { expect, it } from "vitest";
import { Discovery } from "./discovery.ts";

it("bootstraps a cluster only if every other member had no data and knows this node", () => {
  const discovery = new Discovery([2, 3]);
  expect(discovery.missing).toEqual([2, 3]);
  discovery.onResponse(2);
  discovery.onCaller(3);
  expect(discovery.missing).toEqual([3]);
  // Node 3 has started serving since it called, so it knew about this node.
  expect(discovery.onServing(3)).toBe(true);
  expect(discovery.missing).toEqual([]);
});

it("detects an existing cluster from a serving node that was never seen without data", () => {
  const discovery = new Discovery([2, 3]);
  discovery.onResponse(2);
  expect(discovery.onServing(3)).toBe(false);
  expect(discovery.missing).toEqual([3]);
});
