import assert from "node:assert/strict";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { until } from "@dt/test-kit";
import { expect, it, onTestFinished } from "vitest";
import { type ClusterNode, CONFIG_GROUP_ID } from "../../src/index.ts";
import { scratchCluster } from "./scratch.ts";

/** Starts three processes and a client that knows the leader, and then pauses the leader. */
async function fixture(session = false) {
  const cluster = await scratchCluster({ nodeCount: 3 });
  const client = new RaftClient({ endpoints: cluster.nodes });
  onTestFinished(() => client.close());
  const tree = new KvClient(client, { groupId: CONFIG_GROUP_ID, session });
  await tree.put("before", "1");
  const leader = await until("a leader", () => cluster.leader());
  stop(leader);
  return tree;
}

function stop({ pid }: ClusterNode): void {
  process.kill(pid ?? 0, "SIGSTOP");
  onTestFinished(() => void process.kill(pid ?? 0, "SIGCONT"));
}

it("a read sent to a hung leader is served by the next leader within its deadline", async () => {
  const tree = await fixture();
  expect(await tree.get("before")).toMatchObject({ kind: "value" });
  await tree.put("after", "2");
});

it("a write in a session is retried at the next leader and applied once", async () => {
  const tree = await fixture(true);
  const revision = await tree.put("after", "2");
  expect(await tree.get("after")).toMatchObject({ modRevision: revision, version: 1 });
});

it("only writes already sent to a hung leader have an unknown outcome, and later writes succeed", async () => {
  const tree = await fixture();
  const lost = assert.rejects(tree.put("lost", "1"), {
    code: "DT_RAFT_OUTCOME_UNKNOWN",
    mayHaveExecuted: true,
  });
  // While the first write waits, only the client's own probe can detect that the leader hangs.
  await until(
    "a write at the next leader",
    async () => {
      const put = tree.put("later", "1").then(
        () => true,
        () => null,
      );
      const pause = new Promise<null>((resolve) => {
        setTimeout(resolve, 100, null);
      });
      return Promise.race([put, pause]);
    },
    9000,
  );
  await lost;
});
