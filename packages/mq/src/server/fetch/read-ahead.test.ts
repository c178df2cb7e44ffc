import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ReadAhead } from "./read-ahead.ts";

interface Piece {
  readonly offset: number;
  release(): void;
}

const MIB = 1 << 20;
const released: number[] = [];
let ahead: ReadAhead<Piece>;

beforeEach(() => {
  vi.useFakeTimers();
  released.length = 0;
  ahead = new ReadAhead();
});

afterEach(() => {
  vi.useRealTimers();
});

function begin(offset: number, maxBytes = MIB): void {
  ahead.begin(offset, maxBytes, () =>
    Promise.resolve({ offset, release: () => void released.push(offset) }),
  );
}

it("returns a prefetched piece once, to a request with the same offset and size", async () => {
  begin(7);
  expect(ahead.take(8, MIB)).toBeNull();
  expect(ahead.take(7, 2 * MIB)).toBeNull();
  expect((await ahead.take(7, MIB))?.offset).toBe(7);
  expect(ahead.take(7, MIB)).toBeNull();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(released).toEqual([]);
});

it("releases pieces that expire or exceed the limit", async () => {
  begin(1);
  await vi.advanceTimersByTimeAsync(900);
  [2, 3, 4, 5].forEach((offset) => begin(offset));
  await vi.advanceTimersByTimeAsync(1);
  expect(released).toEqual([1]);
  await vi.advanceTimersByTimeAsync(1000);
  expect(released).toEqual([1, 2, 3, 4, 5]);
  expect(ahead.take(5, MIB)).toBeNull();
});

it("does not read ahead for very large requests, and leaves errors to the next read", async () => {
  begin(1, 64 * MIB);
  expect(ahead.take(1, 64 * MIB)).toBeNull();
  ahead.begin(2, MIB, () => Promise.reject(new Error("gone")));
  expect(await ahead.take(2, MIB)).toBeNull();
});

it("limits read-ahead memory across partitions, and resumes once pieces are consumed", async () => {
  const partitions = Array.from({ length: 100 }, () => new ReadAhead<Piece>());
  const readAll = (): void =>
    partitions.forEach((each, offset) =>
      each.begin(offset, MIB, () =>
        Promise.resolve({ offset, release: () => void released.push(offset) }),
      ),
    );
  const takeAll = (): number =>
    partitions.filter((each, offset) => each.take(offset, MIB) !== null).length;
  readAll();
  expect(takeAll()).toBe(64);
  readAll();
  await vi.advanceTimersByTimeAsync(1000);
  expect(released).toHaveLength(64);
  readAll();
  expect(takeAll()).toBe(64);
});
