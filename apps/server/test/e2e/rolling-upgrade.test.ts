import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { KvClient } from "@dt/kv";
import { KNOWN_LEVEL, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { CONFIG_GROUP_ID, prepareCluster, type ClusterNode } from "../../src/index.ts";
import { EARLIER_FILE } from "./earlier-wire.kit.ts";
import { QUICK } from "./scratch.ts";

const earlierFile = ({ configFile }: ClusterNode): string =>
  join(dirname(configFile), EARLIER_FILE);

test("N11 no call fails during a rolling upgrade, and new features start after the last node is upgraded", async () => {
  const program = fileURLToPath(new URL("earlier-server.kit.js", import.meta.url));
  const [basePort = 0] = await freePorts(3);
  const cluster = await prepareCluster({
    basePort,
    directory: scratchDirectory(),
    // Level 0 cannot retry a write, so each leadership transfer must succeed. Its time limit is the election timeout.
    settings: { raft: { electionTimeoutMinMs: 5000, electionTimeoutMaxMs: 7000 } },
    readyTimeoutMs: TIMEOUT_MS,
    program,
  });
  onTestFinished(() => cluster.close());
  cluster.nodes.forEach((node) => writeFileSync(earlierFile(node), ""));
  await cluster.start();
  await cluster.waitUntilServing();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const levelsOf = async (nodes: readonly ClusterNode[]): Promise<(number | undefined)[]> => {
    const statuses = await Promise.all(nodes.map(({ host, port }) => raft.status({ host, port })));
    return statuses.map(({ groups }) => groups[0]?.level);
  };

  const tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  let isOver = false;
  let writes = 0;
  const load = (async () => {
    while (!isOver) {
      await tree.put("count", String(++writes));
      expect(await tree.get("count")).toMatchObject({ value: Buffer.from(String(writes)) });
    }
  })();
  load.catch(() => {}); // It is awaited below.
  for (const node of cluster.nodes) {
    expect(await levelsOf(cluster.nodes)).toEqual([0, 0, 0]);
    await node.stop(TIMEOUT_MS);
    rmSync(earlierFile(node));
    await node.start();
    const before = writes;
    const progress = until("writes of both versions", () => (writes > before + 20 ? true : null));
    await Promise.race([progress, load]);
  }
  await expect
    .poll(() => levelsOf(cluster.nodes), { timeout: TIMEOUT_MS })
    .toEqual(cluster.nodes.map(() => KNOWN_LEVEL));
  isOver = true;
  await load;
});

test("an earlier version that starts after its new cluster is rejected, and receives no entry until it is upgraded", async () => {
  const program = fileURLToPath(new URL("earlier-server.kit.js", import.meta.url));
  const [basePort = 0] = await freePorts(3);
  const cluster = await prepareCluster({
    basePort,
    directory: scratchDirectory(),
    settings: QUICK,
    readyTimeoutMs: TIMEOUT_MS,
    program,
  });
  onTestFinished(() => cluster.close());
  const [first, second, late] = [cluster.node(1), cluster.node(2), cluster.node(3)];
  await Promise.all([first.start(), second.start()]);
  const raft = new RaftClient({ endpoints: [first, second], timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  await tree.txn({ success: [{ op: "put", key: "a", value: "1" }] });
  const statusOf = ({ host, port }: ClusterNode) => raft.status({ host, port });

  writeFileSync(earlierFile(late), "");
  await late.start();
  await expect
    .poll(async () => (await statusOf(first)).refusals, { timeout: TIMEOUT_MS })
    .toMatchObject([{ nodeId: 3, code: "DT_RAFT_LEVEL" }]);
  await tree.put("b", "2");
  expect((await statusOf(late)).groups).toMatchObject([{ lastIndex: 0 }]);

  await late.stop(TIMEOUT_MS);
  rmSync(earlierFile(late));
  await late.start();
  await expect
    .poll(async () => (await statusOf(late)).groups[0]?.level, { timeout: TIMEOUT_MS })
    .toBe(KNOWN_LEVEL);
});
