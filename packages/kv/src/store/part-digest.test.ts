import { expect, test } from "vitest";
import { toByteKey } from "./byte-key.ts";
import { digestNext, digestPart, type PartDigest } from "./part-digest.ts";
import { Tree } from "./tree.ts";

const PART_BYTES = 600;

function treeOf(keys: readonly string[]): Tree {
  const tree = new Tree();
  tree.history.isKept = true;
  for (const key of keys) {
    tree.create(toByteKey(key), Buffer.from(key), 0, key.length, 1);
  }
  return tree;
}

function partsOf(tree: Tree): PartDigest[] {
  const parts: PartDigest[] = [];
  do {
    parts.push(digestNext(tree, parts.at(-1)?.to ?? "", PART_BYTES));
  } while (parts.at(-1)?.to !== "");
  return parts;
}

const KEYS = Array.from({ length: 40 }, (_, i) => `${"abc"[i % 3]}/${i}`);

test("equal trees have equal parts, even after one has advanced", () => {
  const parts = partsOf(treeOf(KEYS));
  expect(parts.length).toBeGreaterThan(3);
  expect(parts.reduce((sum, { count }) => sum + count, 0)).toBe(KEYS.length + 3);
  const other = treeOf(KEYS);
  other.remove(toByteKey("a"), true, 2);
  other.create(toByteKey("b/11111"), Buffer.alloc(9), 0, 9, 2);
  expect(parts.map((part) => digestPart(other, part))).toEqual(parts);
});

test("a difference affects one part: a flipped bit, a missing key or an extra key", () => {
  const parts = partsOf(treeOf(KEYS));
  const flipped = treeOf(KEYS);
  const node = flipped.find(toByteKey("b/19"));
  node?.recordBuf.writeUInt8(0, node.recordEnd - 1);
  const differing = (tree: Tree): PartDigest[] =>
    parts.filter((part) => digestPart(tree, part)?.digest !== part.digest);
  const [part, ...more] = differing(flipped);
  expect(more).toEqual([]);
  expect([(part?.after ?? "") < "b/19", (part?.to ?? "") >= "b/19"]).toEqual([true, true]);
  const last = KEYS.at(-1) ?? "";
  const shorter = treeOf(KEYS.slice(0, -1));
  shorter.create(toByteKey("a/other"), Buffer.from(last), 0, last.length, 1);
  expect(differing(shorter).length).toBeGreaterThan(0);
});

test("a compacted or future revision has no digest", () => {
  const tree = treeOf(KEYS);
  const part = digestNext(tree, "", PART_BYTES);
  expect(digestPart(treeOf(KEYS.slice(0, 9)), part)).toBeNull();
  tree.remove(toByteKey("a"), true, 2);
  tree.history.forgetBelow(tree.revision + 1);
  expect(digestPart(tree, part)).toBeNull();
});
