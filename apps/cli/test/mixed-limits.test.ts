import { appendFileSync } from "node:fs";
import { prepareCluster } from "@dt/server/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it, onTestFinished } from "vitest";
import { dt } from "./run-dt.kit.ts";

it("stores or rejects each write where the nodes have different limits", async () => {
  const directory = scratchDirectory();
  const cluster = await prepareCluster({ directory, nodeCount: 2 });
  onTestFinished(() => cluster.close());
  const small = [
    "limits: { maxEntryBytes: 65536, maxFrameBytes: 1048576 }",
    "raft: { maxAppendBytes: 65536 }",
    "storage: { segmentBytes: 131072 }",
  ];
  appendFileSync(cluster.node(2).configFile, `${small.join("\n")}\n`);
  await cluster.start();
  await cluster.waitUntilServing();
  const env = { DT_ENDPOINTS: cluster.endpoints };
  const put = (bytes: number) => dt(["kv", "put", "file", "x".repeat(bytes)], { env });
  // This fails if node 1 is already the leader.
  await dt(["cluster", "transfer", "1"], { env });

  // Each write needs node 2. This write is larger than its segments, and the next is larger than its frames.
  expect(await put(500_000)).toMatchObject({ code: 0 });
  expect((await put(1_048_000)).stderr).toContain("DT_RAFT_ENTRY_TOO_LARGE");
  expect(await put(10)).toMatchObject({ code: 0 });
});
