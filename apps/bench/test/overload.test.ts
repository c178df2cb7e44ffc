import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { HEAVY_KINDS } from "../src/overload/heavy-kinds.ts";
import { runOverloadBench } from "../src/overload/overload-bench.ts";

const OPTIONS = { seconds: 0.2, scale: 0.001, memoryMib: 1024, directory: tmpdir(), nodeFlags: [] };

/** Results that only a server's response can produce. */
const RESPONSES = {
  "txn-ranges": ["ok"],
  "kafka-elements": ["kafka 3"],
  "etcd-ranges": ["setup http 200", "http 200"],
  "invalid-json": ["http 400"],
  "zstd-jobs": ["kafka 0", "worker ok"],
  "false-gzip": ["kafka 87"],
  "busy-trees": ["ok"],
  "recursive-delete": ["setup ok", "ok"],
  "stalled-uploads": [
    "native port ok",
    "http port http 200",
    "kafka port kafka 3",
    "etcd port http 200",
  ],
  "unread-responses": [
    "native port ok",
    "http port http 200",
    "kafka port kafka 0",
    "etcd port http 200",
  ],
};

test("overload sends every kind of heavy request and receives responses", async () => {
  const { report } = await runOverloadBench(OPTIONS);
  expect(Object.keys(RESPONSES)).toEqual(Object.keys(HEAVY_KINDS));
  for (const [kind, expected] of Object.entries(RESPONSES)) {
    const results = String(report.extra[kind]).split(/: \d+(?:, )?/u);
    expect.soft(results, kind).toEqual(expect.arrayContaining(expected));
  }
  expect(report.extra["exits"]).toBe(0);
  expect(report.opsPerSec).toBeGreaterThan(0);
});
