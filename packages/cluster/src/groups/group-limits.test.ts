import { resolveGroupOptions } from "@dt/raft/internal";
import { expect, test } from "vitest";
import { groupOptionsOn } from "./group-limits.ts";

test("an undefined option does not override an earlier layer", () => {
  const limits = { group: resolveGroupOptions({ maxEntryBytes: 5000 }), rpc: {} };
  const unset = { maxEntryBytes: undefined, snapshotKeep: undefined } as object;
  expect(groupOptionsOn(limits, { snapshotKeep: 7 }, undefined, unset)).toMatchObject({
    maxEntryBytes: 5000,
    snapshotKeep: 7,
  });
});
