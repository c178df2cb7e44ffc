import assert from "node:assert/strict";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { expect, it, onTestFinished, vi } from "vitest";
import { type ClusterNode, CONFIG_GROUP_ID } from "../../src/index.ts";
import { scratchCluster } from "./scratch.ts";
import { TIMEOUT_MS, waitFor } from "./wait-for.ts";

vi.setConfig({ testTimeout: 2 * TIMEOUT_MS });

/** Three processes, and a client that knows their leader, which then stands still. */
async function fixture(session = false) {
  const cluster = await scratchCluster({ nodeCount: 3 });
  const client = new RaftClient({ endpoints: cluster.nodes });
  onTestFinished(() => client.close());
  const tree = new KvClient(client, { groupId: CONFIG_GROUP_ID, session });
  await tree.put("before", "1");
  const leader = await waitFor("a leader", () => cluster.leader());
  stop(leader);
  return tree;
}

function stop({ pid }: ClusterNode): void {
  process.kill(pid ?? 0, "SIGSTOP");
  onTestFinished(() => void process.kill(pid ?? 0, "SIGCONT"));
}

it("a read whose leader hangs is answered by the next one within its deadline", async () => {
  const tree = await fixture();
  expect(await tree.get("before")).toMatchObject({ kind: "value" });
  await tree.put("after", "2");
});

it("a write in a session is repeated at the next leader, and carried out once", async () => {
  const tree = await fixture(true);
  const revision = await tree.put("after", "2");
  expect(await tree.get("after")).toMatchObject({ modRevision: revision, version: 1 });
});

it("only writes that had left for a hanging leader are lost, not those that follow", async () => {
  const tree = await fixture();
  const lost = assert.rejects(tree.put("lost", "1"), {
    code: "DT_RAFT_OUTCOME_UNKNOWN",
    mayHaveExecuted: true,
  });
  // As long as the first one waits, nothing but the client's own look at its leader tells that it hangs.
  await waitFor(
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
