import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { LabelsByNode } from "../metadata/labels.ts";
import { placeEvenly, placeTogether, type PlacedGroup } from "./placement.ts";
import { Spread } from "./spread.ts";

const NO_LOADS: ReadonlyMap<number, number> = new Map();

/** Applies the plan until it is complete, and records every step. */
function settle(
  start: readonly PlacedGroup[],
  nodes: readonly number[],
  loads: ReadonlyMap<number, number> = NO_LOADS,
  labels?: LabelsByNode,
): { groups: readonly PlacedGroup[]; moved: number[] } {
  let groups = start;
  const moved: number[] = [];
  for (;;) {
    const step = placeEvenly(groups, nodes, loads, labels);
    if (step === null) {
      return { groups, moved };
    }
    const before = groups.find(({ groupId }) => groupId === step.groupId);
    moved.push(step.members.filter((id) => before?.members.includes(id) === false).length);
    groups = groups.map((group) =>
      group.groupId === step.groupId ? { ...group, ...step } : group,
    );
    expect(moved.length).toBeLessThan(1000);
  }
}

function spread(values: readonly number[], nodes: readonly number[]): number {
  const counts = nodes.map((id) => values.filter((each) => each === id).length);
  return Math.max(...counts) - Math.min(...counts);
}

const empty = (groupId: number): PlacedGroup => ({ groupId, members: [], leaderId: 0, size: 3 });

it("places a new group on the least loaded nodes, and picks a leader among them", () => {
  const groups = [{ groupId: 2, members: [1, 2, 3], leaderId: 1, size: 3 }, empty(3)];
  expect(placeEvenly(groups, [1, 2, 3, 4, 5], NO_LOADS)).toEqual({
    groupId: 3,
    members: [1, 4, 5],
    leaderId: 4,
  });
  expect(placeEvenly([empty(2)], [7], NO_LOADS)).toEqual({ groupId: 2, members: [7], leaderId: 7 });
  expect(placeEvenly([empty(2)], [], NO_LOADS)).toBeNull();
});

it("spreads members and leaders evenly, one move at a time, and terminates", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 3, max: 9 }),
      fc.integer({ min: 1, max: 30 }),
      (nodeCount, count) => {
        const nodes = Array.from({ length: nodeCount }, (_, i) => i + 1);
        const packed = Array.from({ length: count }, (_, i) => ({
          ...empty(i + 2),
          members: [1, 2, 3],
          leaderId: 1,
        }));
        const { groups, moved } = settle(packed, nodes);
        expect(Math.max(0, ...moved)).toBeLessThanOrEqual(1);
        expect(
          spread(
            groups.flatMap(({ members }) => members),
            nodes,
          ),
        ).toBeLessThanOrEqual(1);
        expect(groups.every(({ members }) => new Set(members).size === 3)).toBe(true);
        // Only a member can lead a group, so a perfect balance of leaders is not always reachable.
        expect(
          spread(
            groups.map(({ leaderId }) => leaderId),
            nodes,
          ),
        ).toBeLessThanOrEqual(2);
        expect(groups.every(({ members, leaderId }) => members.includes(leaderId))).toBe(true);
      },
    ),
  );
});

it("weighs groups by load, and moves them off removed nodes", () => {
  const both = [2, 3].map((groupId) => ({ groupId, members: [1], leaderId: 1, size: 1 }));
  const three = [...both, { groupId: 4, members: [1], leaderId: 1, size: 1 }];
  const { groups } = settle(three, [1, 2], new Map([[2, 10]]));
  const [heavy, ...light] = groups.toSorted((a, b) => a.groupId - b.groupId);
  expect(light.map(({ members }) => members)).toEqual([[1], [1]]);
  expect(heavy?.members).toEqual([2]);
  const left = settle([{ groupId: 2, members: [1, 2, 9], leaderId: 9, size: 3 }], [1, 2, 3]);
  expect(left.groups).toEqual([{ groupId: 2, members: [1, 2, 3], leaderId: 1, size: 3 }]);
});

it("spreads the partitions of a topic, even if one node is empty", () => {
  const there = [2, 3, 4, 5].map((groupId) => {
    const members = [1 + (groupId % 2)];
    return { groupId, members, leaderId: members[0] as number, size: 1 };
  });
  expect(placeTogether(3, 1, [], there, [1, 2, 3])).toEqual([[3], [1], [2]]);
  // The topic's existing partitions count.
  expect(placeTogether(2, 1, [2], there, [1, 2, 3])).toEqual([[3], [2]]);
});

it("spreads new and existing groups over zones and machines, and leads them from the leader zone", async () => {
  const label = fc.record({
    zone: fc.constantFrom("a", "b", "c", "d"),
    machine: fc.constantFrom("x", "y"),
  });
  await fc.assert(
    fc.property(
      fc.array(label, { minLength: 3, maxLength: 9 }),
      fc.constantFrom(2, 3),
      (all, size) => {
        const labels = new Map(all.map((each, at) => [at + 1, each]));
        const nodes = [...labels.keys()];
        const zonesOf = (ids: readonly number[]) => new Set(ids.map((id) => labels.get(id)?.zone));
        const machinesOf = (ids: readonly number[]) =>
          new Set(ids.map((id) => JSON.stringify(labels.get(id))));
        const start = [2, 3, 4, 5].map((groupId) => ({
          ...empty(groupId),
          size,
          leaderZones: ["b"],
          ...(groupId > 3 && { members: nodes.slice(0, size), leaderId: 1 }),
        }));
        const { groups } = settle(start, nodes, NO_LOADS, labels);
        const partitions = placeTogether(4, size, [], groups, nodes, new Spread(labels, ["b"]));
        for (const members of [...groups.map((group) => group.members), ...partitions]) {
          expect(zonesOf(members).size).toBe(Math.min(size, zonesOf(nodes).size));
          expect(machinesOf(members).size).toBe(Math.min(size, machinesOf(nodes).size));
          expect(zonesOf(members).has("b")).toBe(zonesOf(nodes).has("b"));
        }
        expect(groups.every(({ leaderId }) => labels.get(leaderId)?.zone === "b")).toBe(
          zonesOf(nodes).has("b"),
        );
      },
    ),
    { numRuns: 100 },
  );
});

it("keeps pairs out of a site that is not a leader zone", () => {
  const labels = new Map(["a", "b", "c", "a", "b"].map((zone, at) => [at + 1, { zone }]));
  const pairs = placeTogether(4, 2, [], [], [...labels.keys()], new Spread(labels, ["a", "b"]));
  expect(pairs.join(" ")).toBe("1,2 4,5 1,2 4,5");
});
