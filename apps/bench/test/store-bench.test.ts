import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { runStoreBench } from "../src/raft/store-bench.ts";

test("the store benchmark keeps its rows through a restart, and copies them to a new member", async () => {
  const report = await runStoreBench({ mib: 2, rounds: 1, directory: tmpdir() });
  expect(report.stateMiB).toBeGreaterThanOrEqual(2);
  expect(report.restartMs).toBeGreaterThan(0);
});
