import { expect, it } from "vitest";
import { OffsetIndex } from "./offset-index.ts";

/** Indexes batches of `batchBytes` with one message each, one millisecond apart. */
function indexOf(batchCount: number, batchBytes: number): OffsetIndex {
  const index = new OffsetIndex();
  for (let offset = 0; offset < batchCount; offset++) {
    const bytes = offset * batchBytes;
    if (index.isDue(bytes)) {
      index.add({ offset, index: offset + 1, bytes, timestampMs: offset - 1, stampMs: offset });
    }
  }
  return index;
}

it("finds an index entry close to every offset and time, at any partition size", () => {
  for (const [batchCount, batchBytes] of [
    [1, 100],
    [5000, 1000],
    [200_000, 1 << 20],
  ] as const) {
    const index = indexOf(batchCount, batchBytes);
    expect(index.all.length).toBeLessThanOrEqual(8192);
    for (let offset = 0; offset < batchCount; offset += 1 + (batchCount >> 7)) {
      const near = Math.ceil(index.spacingBytes / batchBytes);
      for (const mark of [index.atOffset(offset), index.beforeTime(offset)]) {
        expect(mark?.offset).toBeLessThanOrEqual(offset);
        expect(mark?.offset).toBeGreaterThanOrEqual(offset - 2 * near);
      }
    }
  }
});

it("keeps the index entry for the first retained message", () => {
  const index = indexOf(1000, 10_000);
  index.trim(500);
  const [first] = index.all;
  expect(first?.offset).toBeLessThanOrEqual(500);
  expect(index.all[1]?.offset).toBeGreaterThan(500);
  expect(index.atOffset(500)).toBe(first);
  expect(index.beforeTime(0)).toBe(first);
  index.trim(10);
  expect(index.all[0]).toBe(first);
});
