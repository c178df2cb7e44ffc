import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { nodeViewHandler } from "./node-view.ts";

const DAY_MS = 86_400_000;

test("a node reports its version, its disk and certificates that expire soon", async () => {
  const [soonMs, lateMs] = [Date.now() + DAY_MS, Date.now() + 3000 * DAY_MS];
  const validities = () => [
    { path: "tls.certFile", file: "node.pem", subject: "CN=a", fromMs: 0, toMs: soonMs } as const,
    { path: "tls.caFile", file: "ca.pem", subject: "CN=ca", fromMs: 0, toMs: lateMs } as const,
  ];
  const look = nodeViewHandler(
    {
      raft: { group: () => null, groups: () => [] },
      directory: { path: tmpdir() },
      validities,
      check: { differences: [] },
    },
    null,
  );
  const view = await look({ topic: "", partitionGroups: [] });
  const day = new Date(soonMs).toISOString().slice(0, 10);
  expect(view.alarms.filter((alarm) => !alarm.includes("disk"))).toEqual([
    `node.pem expires on ${day}`,
  ]);
  expect(view.version).toMatch(/^\d+\.\d+\.\d+/u);
  expect(view.sizeBytes).toBeGreaterThan(view.freeBytes);
});
