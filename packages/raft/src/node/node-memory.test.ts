import { expect, test } from "vitest";
import { GroupMemory, NodeMemory } from "./node-memory.ts";

const MIB = 1 << 20;
const WANTED = { tailBytes: 16 * MIB, windowBytes: 16 * MIB };

function busyGroups(node: NodeMemory, count: number): GroupMemory[] {
  return Array.from({ length: count }, () => {
    const group = new GroupMemory(node);
    group.note(MIB, 0, 0);
    return group;
  });
}

test("a few busy groups get their full limits, regardless of idle groups", () => {
  const node = new NodeMemory();
  const [group] = busyGroups(node, 2);
  for (let i = 0; i < 1000; i++) {
    new GroupMemory(node).note(1000, 1000, 0);
  }
  expect(group?.limits(WANTED)).toEqual(WANTED);
});

test("many busy groups share the budget equally, down to a minimum", () => {
  const node = new NodeMemory();
  const [group] = busyGroups(node, 32);
  expect(group?.limits(WANTED)).toEqual({ tailBytes: 2 * MIB, windowBytes: MIB });
  busyGroups(node, 1000);
  expect(group?.limits(WANTED)).toEqual({ tailBytes: MIB / 4, windowBytes: MIB / 4 });
  const small = { tailBytes: 10, windowBytes: 20 };
  expect(group?.limits(small)).toEqual(small);
});

test("a group is busy until its writes and in-flight bytes stay low for a while, or it is released", () => {
  const node = new NodeMemory();
  const [first, second] = busyGroups(node, 2) as [GroupMemory, GroupMemory];
  first.note(MIB, 0, 999);
  expect(node.busyGroups).toBe(2);
  first.note(MIB, 0, 1000);
  first.note(MIB, MIB, 2000);
  expect(node.busyGroups).toBe(2);
  first.note(MIB, 0, 3000);
  expect(node.busyGroups).toBe(1);
  second.release();
  second.release();
  expect(node.busyGroups).toBe(0);
});

test("a node with little memory caches less, but at least the limit of one group", () => {
  const tailsOf = (cacheBytes: number, count: number) =>
    busyGroups(new NodeMemory(cacheBytes), count)[0]?.limits(WANTED).tailBytes;
  expect(tailsOf(2 * WANTED.tailBytes, 4)).toBe(WANTED.tailBytes / 2);
  expect(tailsOf(0, 1)).toBe(WANTED.tailBytes);
  expect(tailsOf(0, 4)).toBe(WANTED.tailBytes / 4);
});
