import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runUpgrade } from "../src/upgrade-bench.ts";
import { buildReleased, RELEASED } from "./released-build.kit.ts";

test("a cluster of the released version is upgraded node by node: no call of either version fails, and nothing acknowledged is lost", async ({
  skip,
}) => {
  const directory = mkdtempSync(join(tmpdir(), "dt-released-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const from = await buildReleased(RELEASED, join(directory, "build"));
  if (from === null) {
    skip(`the history of the repository, with commit ${RELEASED.slice(0, 7)}, is not here`);
    return;
  }
  const { report, problems } = await runUpgrade({
    nodes: 3,
    directory,
    inFlight: 20,
    valueSize: 256,
    keys: 1000,
    from,
    onProgress: () => {},
  });
  expect(problems).toEqual([]);
  expect(report.extra["acknowledgedWrites"]).toBeGreaterThan(100);
});
