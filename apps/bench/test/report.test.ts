import assert from "node:assert/strict";
import { describe, test } from "vitest";
import { runClosedLoop } from "../src/harness/closed-loop.ts";
import { describeEnvironment } from "../src/harness/environment.ts";
import { LatencyHistogram } from "../src/harness/histogram.ts";
import { formatReport, type Report } from "../src/harness/report.ts";
import { pause } from "../src/harness/wait.ts";

const REPORT: Report = {
  workload: "kv put",
  config: { inFlight: 2 },
  opsPerSec: 12_345,
  p50Us: 1,
  p99Us: 2,
  p999Us: 3,
  maxUs: 4,
  errors: 0,
  environment: describeEnvironment("fsync"),
  extra: { clientCores: 0.5 },
};

describe("report", () => {
  test("prints the common JSON fields before the workload's own", () => {
    assert.deepEqual(Object.keys(JSON.parse(formatReport(REPORT, "json")) as object), [
      "workload",
      "config",
      "opsPerSec",
      "p50Us",
      "p99Us",
      "p999Us",
      "maxUs",
      "errors",
      "environment",
      "clientCores",
    ]);
  });

  test("the table groups digits and names the environment", () => {
    const table = formatReport(REPORT, "table");
    assert.match(table, /operations\/s +12,345/);
    assert.match(table, /p50 \/ p99 \/ p99.9 \/ max us +1 \/ 2 \/ 3 \/ 4/);
    assert.ok(table.includes(process.version));
  });
});

describe("histogram", () => {
  test("percentiles have three significant digits and are capped at one minute", () => {
    const histogram = new LatencyHistogram();
    for (let us = 1; us <= 1000; us++) {
      histogram.recordMs(us / 1000);
    }
    const { p50Us, p99Us, maxUs } = histogram.percentiles();
    assert.deepEqual([p50Us, p99Us, maxUs], [500, 990, 1000]);
    histogram.recordMs(123.456, 2000);
    histogram.recordMs(200);
    assert.equal(histogram.percentiles().p50Us, 123_519);
    histogram.recordMs(1e9);
    assert.ok(Math.abs(histogram.percentiles().maxUs / 60_000_000 - 1) < 0.001);
  });
});

describe("closed loop", () => {
  test("keeps one operation in flight per slot, counts failures separately and waits for the last operations", async () => {
    const busy = new Set<number>();
    let most = 0;
    let failures = 0;
    const result = await runClosedLoop(
      async (slot) => {
        assert.ok(!busy.has(slot));
        busy.add(slot);
        most = Math.max(most, busy.size);
        await pause(1);
        busy.delete(slot);
        if (slot === 0) {
          throw new Error("rejected");
        }
      },
      {
        inFlight: 4,
        warmUpMs: 10,
        measureMs: 60,
        onError: () => {
          failures++;
        },
      },
    );
    assert.equal(most, 4);
    assert.equal(busy.size, 0);
    assert.equal(result.errors, failures);
    assert.ok(failures > 0);
    assert.ok(result.operations > 0);
  });
});
