import { expect, it } from "vitest";
import { OffsetIndex } from "./offset-index.ts";

/** One message a batch of `batchBytes`, and a millisecond between them. */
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

it("finds a mark close to every offset and time, however much there is", () => {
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

it("keeps what is needed to find the first message that is left", () => {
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
