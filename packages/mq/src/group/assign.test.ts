import { SimRandom } from "@dt/raft/testing";
import { expect, test } from "vitest";
import { Assignment } from "./assign.ts";

type Members = Map<string, readonly string[]>;

function assign(...input: ConstructorParameters<typeof Assignment>): Map<string, string> {
  return new Assignment(...input).target;
}

function counts(members: Members, shares: ReadonlyMap<string, string>): number[] {
  return [...members.keys()].map((id) => [...shares.values()].filter((each) => each === id).length);
}

test("balances members with the same subscription, and moves as few partitions as possible", () => {
  const topics = new Map([
    ["a", 7],
    ["b", 5],
  ]);
  const members: Members = new Map();
  let shares = new Map<string, string>();
  for (let count = 1; count <= 12; count++) {
    members.set(`m${count}`, ["a", "b"]);
    const next = assign(topics, members, shares);
    expect(next.size).toBe(12);
    const sizes = counts(members, next);
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    const moved = [...next].filter(([name, id]) => shares.has(name) && shares.get(name) !== id);
    expect(moved.length).toBeLessThanOrEqual(Math.floor(12 / count));
    shares = next;
  }
  members.delete("m3");
  const after = assign(topics, members, shares);
  const kept = [...shares].filter(([, id]) => id !== "m3");
  expect(kept.every(([name, id]) => after.get(name) === id)).toBe(true);
});

test("assigns a topic only to its subscribers, and leaves a topic without subscribers unassigned", () => {
  const topics = new Map([
    ["a", 4],
    ["b", 4],
    ["c", 2],
  ]);
  const members: Members = new Map([
    ["one", ["a"]],
    ["two", ["a", "b"]],
  ]);
  const shares = assign(topics, members, new Map());
  expect([...shares].every(([name, id]) => members.get(id)?.includes(name.slice(0, 1)))).toBe(true);
  expect([...shares.keys()].some((name) => name.startsWith("c"))).toBe(false);
  expect(counts(members, shares)).toEqual([4, 4]);
});

test("adds and removes members with the same result as a new assignment", () => {
  const topics = new Map([
    ["a", 23],
    ["b", 14],
  ]);
  const lists = [["a", "b"], ["a"], ["b*"]];
  for (let seed = 1; seed <= 15; seed++) {
    const random = new SimRandom(seed);
    const used = lists.slice(0, 1 + (seed % lists.length));
    // These members stay, so that the subscriptions never change.
    const members: Members = new Map(used.map((names, at) => [`first${at}`, names]));
    const assignment = new Assignment(topics, members, new Map());
    for (let step = 0; step < 50; step++) {
      const before = new Map(assignment.target);
      const id = `m${random.int(0, 9)}`;
      const names = used[random.int(0, used.length - 1)] ?? [];
      const isLeaving = members.delete(id);
      const moved = isLeaving ? assignment.remove(id) : assignment.add(id, names);
      const expected = assign(topics, isLeaving ? members : members.set(id, names), before);
      expect(assignment.target, `seed ${seed}, step ${step}`).toEqual(expected);
      const changed = [...expected.keys()].filter(
        (name) => expected.get(name) !== before.get(name),
      );
      expect(moved).toEqual(expect.arrayContaining(changed));
    }
  }
});
