import { setImmediate } from "node:timers/promises";
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { BatchMemory } from "./batch-memory.ts";

const BYTES = 70_000;

test("memory is reused after its last release, once the turn has ended", async () => {
  const memory = BatchMemory.take(BYTES);
  expect(memory.buf.length).toBeGreaterThanOrEqual(BYTES);
  memory.keep();
  memory.release();
  await setImmediate();
  expect(BatchMemory.take(BYTES).buf).not.toBe(memory.buf);
  memory.release();
  expect(BatchMemory.take(BYTES).buf).not.toBe(memory.buf);
  await setImmediate();
  expect(BatchMemory.take(BYTES + 1).buf).toBe(memory.buf);
});

test("a free buffer serves requests down to half its size", async () => {
  const memory = BatchMemory.take(40_960);
  memory.release();
  await setImmediate();
  expect(BatchMemory.take(20_479).buf).not.toBe(memory.buf);
  expect(BatchMemory.take(20_480).buf).toBe(memory.buf);
});

test("any amount of buffers is reused until it is garbage-collected", async () => {
  const taken = Array.from({ length: 20 }, () => BatchMemory.take(8 << 20));
  taken.forEach((memory) => memory.release());
  await setImmediate();
  const again = new Set(taken.map(() => BatchMemory.take(8 << 20).buf));
  expect(taken.filter(({ buf }) => again.has(buf)).length).toBe(taken.length);
});

test("the collector frees a pooled buffer that nobody takes", () => {
  const script = `
    import { setTimeout } from "node:timers/promises";
    import { BatchMemory, pooledBytes } from "${new URL("batch-memory.js", import.meta.url).href}";
    const ref = ((memory) => (memory.release(), new WeakRef(memory.buf)))(BatchMemory.take(${BYTES}));
    await setTimeout(10);
    await setTimeout(10);
    const pooled = pooledBytes() >= ${BYTES};
    await setTimeout(10);
    gc();
    console.log(pooled, ref.deref() !== undefined);`;
  const flags = ["--expose-gc", "--input-type=module", "-e", script];
  expect(execFileSync(process.execPath, flags, { encoding: "utf8" })).toBe("true false\n");
});

test.each([1, 4096, 4097, 65_536, 65_537, 262_184, 1_000_000, 8 << 20, 9 << 20])(
  "a new buffer for %i bytes is at most a quarter larger",
  (bytes) => {
    const { length } = BatchMemory.take(bytes).buf;
    expect(length).toBeGreaterThanOrEqual(bytes);
    expect(length).toBeLessThanOrEqual(bytes * 1.25);
  },
);

test("releasing memory too often throws", () => {
  const memory = BatchMemory.take(BYTES);
  memory.shareBetween(2);
  memory.release();
  memory.release();
  expect(() => memory.release()).toThrow("more often");
});
