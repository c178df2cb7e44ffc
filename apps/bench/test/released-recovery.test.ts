// Recoveries that involve the nodes or the `dt` command of 0.6.0.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterAdmin } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import type { Cluster } from "@dt/server";
import { prepareCluster } from "@dt/server/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, onTestFinished, test, vi, type TestContext } from "vitest";
import { LAUNCHER, useBuild } from "../src/suites/upgrade-bench.ts";
import { buildReleased } from "./released-build.kit.ts";

const RELEASE = "af74effd";
const CURRENT = fileURLToPath(new URL("../../../cli/bin/dt.mjs", import.meta.url));
const PATIENCE_MS = 60_000;
vi.setConfig({ testTimeout: 5 * PATIENCE_MS });

const scratch = scratchDirectory(afterAll);
let built: string | null = null;
beforeAll(async () => {
  built = await buildReleased(RELEASE, join(scratch, RELEASE));
}, 5 * PATIENCE_MS);

const serverOf = (dt: string): string => join(dirname(dt), "../../server/dist/src/main.js");

function run(dt: string, ...argv: string[]): Promise<{ isOk: boolean; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [dt, ...argv], (error, stdout, stderr) =>
      resolve({ isOk: error === null, output: stdout + stderr }),
    );
  });
}

/** The command that recovers node 1 after the loss of node 3. */
function logRecover(cluster: Cluster): string[] {
  const members = cluster.nodes.map(({ nodeId, host, port }) => `${nodeId}=${host}:${port}`);
  const start = members.map((member) => `--start=${member}`);
  const keep = members.slice(0, 2).map((member) => `--keep=${member}`);
  return ["log", "recover", cluster.node(1).dataDir, ...start, ...keep];
}

async function startReleased({ skip }: TestContext, maxLevel?: number) {
  const released = built ?? skip(`the history of the repository lacks commit ${RELEASE}`);
  const settings = maxLevel === undefined ? {} : { raft: { maxLevel } };
  const directory = scratchDirectory();
  const cluster = await prepareCluster({ directory, nodeCount: 3, program: LAUNCHER, settings });
  onTestFinished(() => cluster.close());
  cluster.nodes.forEach((node) => useBuild(node, serverOf(released)));
  await cluster.start();
  const raft = new RaftClient({ endpoints: cluster.endpoints, timeoutMs: PATIENCE_MS });
  onTestFinished(() => raft.close());
  const admin = new ClusterAdmin(raft, { timeoutMs: PATIENCE_MS });
  const treeOf = (groupId: number): KvClient => new KvClient(raft, { groupId, session: true });
  const untilReplicated = () =>
    admin.until(({ groups }) => groups.every((row) => row.leaderId !== 0 && row.outlook.lag === 0));
  return { released, cluster, admin, treeOf, untilReplicated };
}

test.for<{ upgraded: number[]; maxLevel?: number }>([
  { upgraded: [1, 2] },
  { upgraded: [2] },
  { upgraded: [] },
  { upgraded: [], maxLevel: 5 },
])(
  "recovers a pair without its up-to-date replica, with the nodes $upgraded upgraded and maxLevel $maxLevel",
  async ({ upgraded, maxLevel }, context) => {
    const { released, cluster, admin, treeOf, untilReplicated } = await startReleased(
      context,
      maxLevel,
    );
    await admin.groups.add({ groupId: 7, kind: "tree", members: [2, 3], hasWitness: true });
    const tree = treeOf(7);
    await tree.put("kept", "1");
    await admin.until(({ groups }) => groups[1]?.outlook.spare === 1);
    await untilReplicated();
    await cluster.node(2).kill();
    await tree.put("lost", "2");
    await cluster.node(3).kill();
    await cluster.node(1).stop(PATIENCE_MS);
    upgraded.forEach((id) => useBuild(cluster.node(id), serverOf(CURRENT)));
    await Promise.all([1, 2].map((id) => cluster.node(id).start()));
    const flags = ["--endpoints", cluster.endpoints, "--timeout", String(PATIENCE_MS)];

    if (upgraded.includes(2)) {
      await admin.until(({ groups }) => groups[1]?.outlook.advice.includes("may lack") === true);
      expect(await run(released, "cluster", "take-over", "7", "--yes", ...flags)).toEqual({
        isOk: false,
        output: expect.stringMatching(/DT_RPC_UNKNOWN_COMMAND.*TakeOver/u),
      });
      expect((await admin.status()).groups[1]).toMatchObject({ leaderId: 0, members: [2, 3] });
    }
    const confirm = "--confirm=node 3 will never start again";
    expect(await run(CURRENT, "cluster", "recover", confirm, ...flags)).toEqual({
      isOk: true,
      output: expect.stringContaining("continues on node 2"),
    });
    await tree.put("later", "3");
    expect([await tree.get("kept"), await tree.get("lost")]).toMatchObject([{}, null]);
    expect((await admin.status()).nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2]);
  },
);

test.for([{ upgraded: [1, 2] }, { upgraded: [1] }, { upgraded: [2] }])(
  "finishes what dt log recover of 0.6.0 has left on node 1, with the nodes $upgraded upgraded",
  async ({ upgraded }, context) => {
    const { released, cluster, admin, treeOf, untilReplicated } = await startReleased(context);
    await admin.groups.add({ groupId: 7, kind: "tree", members: [1, 3] });
    await admin.groups.add({ groupId: 8, kind: "tree", members: [3] });
    await Promise.all([7, 8].map((id) => treeOf(id).put("key", "old")));
    await untilReplicated();
    await Promise.all(cluster.nodes.map((node) => node.stop(PATIENCE_MS)));
    const [{ dataDir }, lost] = [cluster.node(1), cluster.node(3)];
    const recover = [
      ...logRecover(cluster),
      "--confirm=node 3 will never start again; group 8 will start empty",
    ];
    expect((await run(CURRENT, ...recover)).output).toContain("run dt cluster recover");
    expect(await run(released, ...recover)).toMatchObject({ isOk: true });
    const file = join(dataDir, "abandonment.json");
    expect(existsSync(file)).toBe(true);

    upgraded.forEach((id) => useBuild(cluster.node(id), serverOf(CURRENT)));
    await Promise.all([1, 2].map((id) => cluster.node(id).start()));
    await until(async () => (await admin.status()).nodes.length === 2 && !existsSync(file));
    await Promise.all([7, 8].map((id) => treeOf(id).put("later", "new")));
    expect(await Promise.all([7, 8].map((id) => treeOf(id).get("key")))).toMatchObject([{}, null]);
    await lost.start().catch(() => {}); // It may exit before it listens.
    await until(() => existsSync(join(lost.dataDir, "stopped-by-recovery")));
  },
);

test("forces a stopped node below feature level 6, although its majority is kept", async (context) => {
  const { cluster, admin, treeOf, untilReplicated } = await startReleased(context, 5);
  await treeOf(1).put("key", "old");
  await untilReplicated();
  await Promise.all(cluster.nodes.map((node) => node.stop(PATIENCE_MS)));
  const confirm = "--confirm=node 3 will never start again";
  expect(await run(CURRENT, ...logRecover(cluster), confirm)).toMatchObject({ isOk: true });
  await Promise.all([1, 2].map((id) => cluster.node(id).start()));
  expect(await treeOf(1).get("key")).not.toBeNull();
  expect((await admin.status()).nodes).toHaveLength(2);
});

test("restores a group from the file that dt snapshot save of 0.6.0 has written", async (context) => {
  const { released, cluster, admin, treeOf, untilReplicated } = await startReleased(context);
  await admin.groups.add({ groupId: 7, kind: "tree", members: [1] });
  await Promise.all([1, 7].map((id) => treeOf(id).put("key", String(id))));
  await untilReplicated();
  const directory = scratchDirectory();
  const [snapshot, whole] = [join(directory, "snapshot"), join(directory, "whole")];
  const rest = join(directory, "rest");
  const endpoints = `--endpoints=${cluster.endpoints}`;
  await using raft = new RaftClient({ endpoints: cluster.endpoints, timeoutMs: PATIENCE_MS });
  await raft.takeSnapshot(cluster.node(1), 7);
  await run(released, "snapshot", "save", cluster.node(1).dataDir, snapshot, "--group=7");
  await run(CURRENT, "backup", "save", whole, endpoints);
  await run(CURRENT, "backup", "save", rest, "--without=7", endpoints);
  await cluster.close();

  await using restored = await prepareCluster({ directory: scratchDirectory(), nodeCount: 1 });
  const { dataDir, host, port } = restored.node(1);
  const node = [`--data=${dataDir}`, `--cluster=${restored.clusterId}`, "--node=1"];
  const restore = (...files: string[]) =>
    run(CURRENT, "backup", "restore", ...files, ...node, `--members=1=${host}:${port}`);
  expect((await restore(snapshot)).output).toContain("with --snapshot");
  expect((await restore(whole, "--snapshot", snapshot)).output).toContain("already contains");
  expect(await restore(rest, "--snapshot", snapshot)).toMatchObject({ isOk: true });
  await restored.start();
  await using client = new RaftClient({ endpoints: restored.endpoints, timeoutMs: PATIENCE_MS });
  for (const groupId of [1, 7]) {
    const value = Buffer.from(String(groupId));
    expect(await new KvClient(client, { groupId }).get("key")).toMatchObject({ value });
  }
});
