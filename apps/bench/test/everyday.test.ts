import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { runEverydayBench } from "../src/suites/everyday-bench.ts";

test("every row of the everyday benchmark runs", async () => {
  const program = fileURLToPath(new URL("../../../cli/bin/dt.mjs", import.meta.url));
  const sizes = { rounds: 1, messages: 10, documents: 10, partitions: 2 };
  const rows = await runEverydayBench({ ...sizes, program, directory: tmpdir() });
  expect(Object.values(rows)).toEqual(Array.from({ length: 11 }, () => [expect.any(Number)]));
});
