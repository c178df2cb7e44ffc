import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { toByteKey } from "./byte-key.ts";
import type { ValueNode } from "./node.ts";
import { readLease } from "./record.ts";
import { Tree } from "./tree.ts";

const BYTES = 3000;

function put(tree: Tree, key: string, fill: number, lease: bigint | null = null): ValueNode {
  const value = Buffer.alloc(BYTES, fill);
  const node = tree.find(toByteKey(key));
  if (node === null) {
    tree.create(toByteKey(key), value, 0, BYTES, 1, lease);
  } else {
    tree.update(node, value, 0, BYTES, 1, lease);
  }
  return tree.find(toByteKey(key)) as ValueNode;
}

it("moves lasting values out of sparse slabs, unless a reader or the history refers to them", async () => {
  const tree = new Tree();
  // These keys come first, so the walk takes several slices.
  for (let i = 0; i < 20_000; i++) {
    tree.makeDirectory(toByteKey(`a/${i}`), 1);
  }
  tree.history.isKept = true;
  const kept = Array.from({ length: 20 }, (_, i) => {
    for (let times = 0; times < 350; times++) {
      put(tree, "status", 255);
    }
    return put(tree, `kept/${i}`, i, i % 2 === 0 ? 7n : null);
  });
  const contents = (): unknown[] =>
    kept.map((node) => [
      node.copyValue().toString("hex"),
      node.modRevision,
      readLease(node.recordBuf, node.recordStart),
    ]);
  const slabs = (): number => new Set(kept.map(({ recordBuf }) => recordBuf)).size;
  const before = contents();
  const pinned = tree.pin();
  tree.history.forgetBelow(tree.revision + 1);
  await expect.poll(() => tree.history.heldBytes).toBe(0);
  const recent = Array.from({ length: 400 }, (_, i) => put(tree, `recent/${i}`, 99));
  const places = recent.map(({ recordBuf }) => recordBuf);
  await nextTurn();
  expect(slabs()).toBe(20);
  pinned.close();
  await expect.poll(slabs).toBeLessThan(8);
  expect(recent.every(({ recordBuf }, at) => recordBuf === places[at])).toBe(true);
  for (let times = 0; times < 7000; times++) {
    put(tree, "status", 254);
  }
  expect(contents()).toEqual(before);
});
