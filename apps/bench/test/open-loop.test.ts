import { expect, test } from "vitest";
import { runOpenLoop } from "../src/harness/open-loop.ts";
import { pause } from "../src/harness/wait.ts";

test("an operation that holds up others makes them late, too", async () => {
  let started = 0;
  let free = Promise.resolve();
  const result = await runOpenLoop(
    () => {
      started++;
      // One after the other; the first one that is measured takes its time.
      free = started === 100 ? free.then(() => pause(300)) : free.then(() => undefined);
      return free;
    },
    { opsPerSec: 1000, warmUpMs: 99, measureMs: 200 },
  );
  expect(started).toBe(299);
  expect(result).toMatchObject({ opsPerSec: 1000, errors: 0 });
  // All that were due within 200 ms have waited for it.
  expect(result.p50Us).toBeGreaterThan(100_000);
});
