import type { ReleaseState } from "@dt/kv";
import { expect, test } from "vitest";
import { ShownStates } from "./shown-states.ts";

function stateOf(draftRevision: number, valueBytes: number): ReleaseState {
  const values = new Map([["text", Buffer.allocUnsafe(valueBytes)]]);
  const base = { release: 1, values, hash: "", author: "", comment: "", timeMs: 0 };
  const revisions = { currentRevision: 1, draftRevision, policyRevision: 0 };
  const policy = { secrets: [], schema: null };
  return { current: null, base, draft: [], values, policy, ...revisions };
}

test("keeps the most recently shown states that fit into its size", () => {
  const states = new ShownStates();
  const shown = [1, 2, 3, 1, 1, 4];
  shown.forEach((revision) => states.add("texts", stateOf(revision, 10 << 20)));
  states.add("texts", stateOf(5, 40 << 20));
  const kept = [1, 2, 3, 4, 5].filter((revision) => states.get("texts", `1.${revision}.0`));
  expect(kept).toEqual([1, 3, 4]);
});
