import { expect, it } from "vitest";
import { OffsetIndex } from "./offset-index.ts";

/** Indexes batches of `batchBytes` with one message each, one millisecond apart. */
function marksOf(batchCount: number, batchBytes: number): OffsetIndex {
  const marks = new OffsetIndex();
  for (let offset = 0; offset < batchCount; offset++) {
    const bytes = offset * batchBytes;
    if (marks.isDue(bytes)) {
      marks.add({ offset, index: offset + 1, bytes, timestampMs: offset - 1, stampMs: offset });
    }
  }
  return marks;
}

it("finds an index entry close to every offset and time, at any partition size", () => {
  for (const [batchCount, batchBytes] of [
    [1, 100],
    [5000, 1000],
    [200_000, 1 << 20],
  ] as const) {
    const marks = marksOf(batchCount, batchBytes);
    expect(marks.all.length).toBeLessThanOrEqual(8192);
    for (let offset = 0; offset < batchCount; offset += 1 + (batchCount >> 7)) {
      const near = Math.ceil(marks.spacingBytes / batchBytes);
      for (const mark of [marks.atOffset(offset), marks.beforeTime(offset)]) {
        expect(mark?.offset).toBeLessThanOrEqual(offset);
        expect(mark?.offset).toBeGreaterThanOrEqual(offset - 2 * near);
      }
    }
  }
});

it("keeps the index entry for the first retained message", () => {
  const marks = marksOf(1000, 10_000);
  marks.trim(500);
  const [first] = marks.all;
  expect(first?.offset).toBeLessThanOrEqual(500);
  expect(marks.all[1]?.offset).toBeGreaterThan(500);
  expect(marks.atOffset(500)).toBe(first);
  expect(marks.beforeTime(0)).toBe(first);
  marks.trim(10);
  expect(marks.all[0]).toBe(first);
});
