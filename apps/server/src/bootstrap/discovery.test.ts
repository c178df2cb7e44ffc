import { expect, it } from "vitest";
import { Discovery } from "./discovery.ts";

it("begins a cluster only when each of the others had no data and knows of this node", () => {
  const discovery = new Discovery([2, 3]);
  expect(discovery.missing).toEqual([2, 3]);
  discovery.onResponse(2);
  discovery.onCaller(3);
  expect(discovery.missing).toEqual([3]);
  // It has begun meanwhile: so it had heard of this node.
  expect(discovery.onServing(3)).toBe(true);
  expect(discovery.missing).toEqual([]);
});

it("knows a cluster that was there before by a node that never was without data", () => {
  const discovery = new Discovery([2, 3]);
  discovery.onResponse(2);
  expect(discovery.onServing(3)).toBe(false);
  expect(discovery.missing).toEqual([3]);
});
