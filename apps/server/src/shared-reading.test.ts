import { expect, it } from "vitest";
import { SharedReading } from "./shared-reading.ts";

function counting(reuseMs: number): SharedReading<number> {
  let count = 0;
  return new SharedReading(
    async () => ++count,
    () => reuseMs,
  );
}

it("shares a reading in progress, even if it is not reused", async () => {
  const reading = counting(0);
  expect(await Promise.all([reading.get(), reading.get()])).toEqual([1, 1]);
  expect(await reading.get()).toBe(2);
});

it("reuses a reading until it is invalidated", async () => {
  const reading = counting(Infinity);
  expect([await reading.get(), await reading.get()]).toEqual([1, 1]);
  reading.invalidate();
  expect(await reading.get()).toBe(2);
});

it("does not reuse a failure", async () => {
  let count = 0;
  const reading = new SharedReading(
    () => Promise.reject(new Error(`failure ${++count}`)),
    () => Infinity,
  );
  await expect(reading.get()).rejects.toThrow("failure 1");
  await expect(reading.get()).rejects.toThrow("failure 2");
});
