import { expect, test } from "vitest";
import { timing, warmUpWith } from "../src/harness/rounds.ts";
import { pause } from "../src/harness/wait.ts";

test("--warm-up replaces the default warm-up, even if it is 0", async () => {
  expect([undefined, 0, 20].map((warmUp) => timing({ seconds: 10, warmUp }).warmUpMs)).toEqual([
    2000, 0, 20_000,
  ]);
  let steps = 0;
  await warmUpWith({}, 3, () => steps++);
  await warmUpWith({ warmUp: 0 }, 3, () => steps++);
  expect(steps).toBe(3);
  const startMs = performance.now();
  await warmUpWith({ warmUp: 0.05 }, 0, () => pause(1));
  expect(performance.now() - startMs).toBeGreaterThanOrEqual(50);
});
