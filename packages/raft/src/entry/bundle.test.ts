import assert from "node:assert/strict";
import { describe, test } from "vitest";
import { BundleBuilder } from "../node/cruise/bundle-builder.ts";
import { BatchBuilder } from "./batch-builder.ts";
import { continuing, isBundle, ItemCursor, type ItemOwner, MAX_BUNDLE_BYTES } from "./bundle.ts";
import type { EntryBatch } from "./entry-batch.ts";
import { EntryType } from "./record.ts";

function batchOf(
  firstIndex: number,
  count: number,
  prevChain: number,
  term = 3,
  type: EntryType = EntryType.normal,
): EntryBatch {
  const builder = new BatchBuilder(1 << 20);
  for (let i = 0; i < count; i++) {
    builder.add(type, 7, Buffer.from("abc"), 0, 3);
  }
  return builder.seal(firstIndex, term, 1000, prevChain)[0] as EntryBatch;
}

function ownerOf(groupId: number, lastChain: number): ItemOwner {
  return { groupId, incarnation: 2 ** 40, commitIndex: 4, lastChain };
}

function bundlesOf(...items: (readonly [ItemOwner, EntryBatch])[]): Buffer[] {
  const builder = new BundleBuilder();
  for (const [owner, { bytes, lastIndex }] of items) {
    bytes.copy(builder.buf, builder.reserve(owner, bytes.length, lastIndex));
  }
  return builder.take().map(({ memory, end }) => memory.buf.subarray(0, end));
}

function itemsOf(bundle: Buffer): (readonly [number, EntryBatch])[] {
  const items: (readonly [number, EntryBatch])[] = [];
  for (const item = new ItemCursor(bundle, 0, bundle.length); item.next();) {
    items.push([item.groupId, item.batch()]);
  }
  return items;
}

describe("a bundle", () => {
  test("has the bytes that data directories and other nodes know", () => {
    const batch = batchOf(5, 1, 0xaabb_ccdd);
    const [bundle] = bundlesOf([ownerOf(9, batch.prevChain), batch]);
    const head = "00000009 00000030 aabbccdd 0000010000000000 0000000000000004";
    assert.equal(bundle?.toString("hex"), head.replaceAll(" ", "") + batch.bytes.toString("hex"));
  });

  test("has one item for the records of an owner that follow each other", () => {
    const [one, other] = [ownerOf(1, 11), ownerOf(2, 22)];
    const both = batchOf(5, 2, 11);
    const first = batchOf(5, 1, 11);
    const between = batchOf(8, 1, 22);
    const [bundle] = bundlesOf([one, first], [one, batchOf(6, 1, first.chain)], [other, between]);
    assert.deepEqual(itemsOf(bundle as Buffer), [
      [1, both],
      [2, between],
    ]);
  });

  test("that is full is followed by another one", () => {
    const items = Array.from(
      { length: 30 },
      (_, i) => [ownerOf(i, 0), batchOf(5, 100, 0)] as const,
    );
    const bundles = bundlesOf(...items);
    assert.ok(bundles.length > 1 && bundles.every(({ length }) => length <= MAX_BUNDLE_BYTES));
    assert.deepEqual(
      bundles.flatMap(itemsOf),
      items.map(([{ groupId }, batch]) => [groupId, batch]),
    );
  });

  test("is none when it is cut short, has a gap, two terms or an entry of the group itself", () => {
    const owner = ownerOf(1, 0);
    const first = batchOf(5, 1, 0);
    const isOne = (...batches: EntryBatch[]): boolean => {
      const [bundle] = bundlesOf(...batches.map((batch) => [owner, batch] as const)) as [Buffer];
      return isBundle(bundle, 0, bundle.length);
    };
    assert.equal(isOne(first, batchOf(6, 1, first.chain)), true);
    assert.equal(isOne(first, batchOf(7, 1, first.chain)), false);
    assert.equal(isOne(first, batchOf(6, 1, first.chain, 4)), false);
    assert.equal(isOne(batchOf(5, 1, 0, 3, EntryType.config)), false);
    const [bundle] = bundlesOf([owner, batchOf(5, 2, 0)]) as [Buffer];
    for (let end = 1; end < bundle.length; end++) {
      assert.equal(isBundle(bundle, 0, end), false);
    }
  });
});

describe("of bundled entries a log gets", () => {
  const early = batchOf(5, 3, 40);
  const late = batchOf(8, 2, early.chain);
  const rangesOf = (batches: readonly EntryBatch[]): string =>
    batches.map(({ firstIndex, lastIndex }) => `${firstIndex}..${lastIndex}`).join();

  test("those behind its end, also from the middle of a batch", () => {
    assert.equal(rangesOf(continuing([early, late], 4, 40)), "5..7,8..9");
    assert.equal(rangesOf(continuing([early, late], 5, batchOf(5, 1, 40).chain)), "6..7,8..9");
    assert.equal(rangesOf(continuing([early, early, late], 7, early.chain)), "8..9");
  });

  test("none that leave a gap, or follow other entries than its own", () => {
    assert.deepEqual(continuing([late], 4, 40), []);
    assert.deepEqual(continuing([early, late], 5, batchOf(5, 1, 40, 4).chain), []);
  });
});
