import { expect, test } from "vitest";
import type { GroupEntry } from "./group-entry.ts";
import { wantedReplicas } from "./wanted-replicas.ts";

type Stored = Pick<GroupEntry, "kind" | "members"> & Partial<GroupEntry>;

/** The groups are created in the order given. */
function wanted(entries: readonly Stored[], topics: Record<string, number> = {}): number[] {
  const groups = entries.map((entry, at) => ({
    groupId: at + 2,
    entry: { founders: entry.members, options: {}, state: "wanted", incarnation: at + 1, ...entry },
  })) satisfies { entry: GroupEntry }[];
  return [...wantedReplicas(groups, new Map(Object.entries(topics))).values()];
}

test("uses a stored count unchanged", () => {
  const entries = [
    { kind: "flat", members: [1], replicas: 1 },
    { kind: "tree", members: [1], replicas: 5 },
  ];
  expect(wanted(entries)).toEqual([1, 5]);
});

test("groups that an earlier version created on a single node get the default count", () => {
  const entries = [
    { kind: "flat", members: [1] },
    { kind: "consumers", members: [1] },
    { kind: "partition", members: [1], topic: "a" },
    { kind: "tree", members: [1] },
    // Created after the cluster has grown.
    { kind: "partition", members: [1, 2, 3], topic: "b" },
  ];
  expect(wanted(entries, { a: 1, b: 3 })).toEqual([3, 3, 3, 1, 3]);
});

test("a topic of an earlier version keeps a count that was chosen in a larger cluster", () => {
  const entries = [
    { kind: "consumers", members: [1, 2, 3] },
    { kind: "partition", members: [2], topic: "single" },
    { kind: "partition", members: [1, 2], witness: 9, topic: "pair" },
    { kind: "partition", members: [1, 2], witness: 9, topic: "node-was-down" },
  ];
  expect(wanted(entries, { single: 1, pair: 2, "node-was-down": 3 })).toEqual([3, 1, 2, 3]);
});

test("a group of an earlier version that lost members keeps its initial count", () => {
  const entries = [
    { kind: "tree", members: [1, 2], founders: [1, 2, 3] },
    { kind: "tree", members: [1], founders: [1, 2], witness: 9 },
  ];
  expect(wanted(entries)).toEqual([3, 2]);
});
