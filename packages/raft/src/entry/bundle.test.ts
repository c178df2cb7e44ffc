import assert from "node:assert/strict";
import { describe, test } from "vitest";
import { BatchBuilder } from "./batch-builder.ts";
import { continuing, ItemCursor } from "./bundle.ts";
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

/** An item as a21dfb20 wrote it: group 9, incarnation 2 ** 40, commit index 4. */
function itemOf(...batches: EntryBatch[]): Buffer {
  const records = Buffer.concat(batches.map(({ bytes }) => bytes));
  const head = Buffer.from("00000009000000000000000000000100000000000000000000000004", "hex");
  head.writeUInt32BE(records.length, 4);
  head.writeUInt32BE(batches[0]?.prevChain ?? 0, 8);
  return Buffer.concat([head, records]);
}

function isWhole(bundle: Buffer, end = bundle.length): boolean {
  const items = new ItemCursor(bundle, 0, end);
  return items.next() && items.isAtEnd;
}

describe("a bundle of a21dfb20", () => {
  test("is read item by item", () => {
    const batches = [batchOf(5, 2, 0xaabb_ccdd), batchOf(8, 1, 22)];
    const bundle = Buffer.concat(batches.map((batch) => itemOf(batch)));
    const item = new ItemCursor(bundle, 0, bundle.length);
    for (const batch of batches) {
      assert.ok(item.next());
      assert.deepEqual([item.groupId, item.incarnation, item.commitIndex], [9, 2 ** 40, 4]);
      assert.deepEqual(item.batch(), batch);
    }
    assert.deepEqual([item.next(), item.isAtEnd], [false, true]);
  });

  test("is rejected if it is truncated, or has a gap, two terms or a configuration entry", () => {
    const first = batchOf(5, 1, 0);
    assert.equal(isWhole(itemOf(first, batchOf(6, 1, first.chain))), true);
    assert.equal(isWhole(itemOf(first, batchOf(7, 1, first.chain))), false);
    assert.equal(isWhole(itemOf(first, batchOf(6, 1, first.chain, 4))), false);
    assert.equal(isWhole(itemOf(batchOf(5, 1, 0, 3, EntryType.config))), false);
    const bundle = itemOf(batchOf(5, 2, 0));
    for (let end = 1; end < bundle.length; end++) {
      assert.equal(isWhole(bundle, end), false);
    }
  });
});

describe("selecting bundled entries for a log", () => {
  const early = batchOf(5, 3, 40);
  const late = batchOf(8, 2, early.chain);
  const rangesOf = (batches: readonly EntryBatch[]): string =>
    batches.map(({ firstIndex, lastIndex }) => `${firstIndex}..${lastIndex}`).join();

  test("selects entries after the log's end, even from the middle of a batch", () => {
    assert.equal(rangesOf(continuing([early, late], 4, 40)), "5..7,8..9");
    assert.equal(rangesOf(continuing([early, late], 5, batchOf(5, 1, 40).chain)), "6..7,8..9");
    assert.equal(rangesOf(continuing([early, early, late], 7, early.chain)), "8..9");
  });

  test("selects none that leave a gap or follow a different history", () => {
    assert.deepEqual(continuing([late], 4, 40), []);
    assert.deepEqual(continuing([early, late], 5, batchOf(5, 1, 40, 4).chain), []);
  });
});
