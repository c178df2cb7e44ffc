import { expect, test } from "vitest";
import { runOpenLoop } from "../src/harness/open-loop.ts";
import { pause } from "../src/harness/wait.ts";

test("counts the delay that a slow operation causes for later ones", async () => {
  let started = 0;
  let free = Promise.resolve();
  const result = await runOpenLoop(
    () => {
      started++;
      // Operations run sequentially, and the first measured one is slow.
      free = started === 100 ? free.then(() => pause(300)) : free.then(() => undefined);
      return free;
    },
    { opsPerSec: 1000, warmUpMs: 99, measureMs: 200 },
  );
  expect(started).toBe(299);
  expect(result).toMatchObject({ opsPerSec: 1000, errors: 0 });
  // Every operation scheduled within the 200 ms waited for the slow one.
  expect(result.p50Us).toBeGreaterThan(100_000);
});

test("starts an operation when it is due, and not one interval later", async () => {
  let started = 0;
  const loop = runOpenLoop(async () => void started++, {
    opsPerSec: 1,
    warmUpMs: 0,
    measureMs: 1000,
  });
  expect(started).toBe(1);
  await loop;
});
