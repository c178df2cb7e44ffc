import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatAddress } from "@dt/cluster/internal";
import { RaftClient } from "@dt/raft";
import { startCluster, type Cluster, type ClusterNode } from "@dt/server";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { CliExit } from "../src/exit-code.ts";
import { QUICK } from "./cluster.kit.ts";
import { dt as run } from "./run-dt.kit.ts";

const MIXED = "the endpoints belong to different clusters or histories";

async function start(nodeCount: number): Promise<Cluster> {
  const options = { nodeCount, settings: QUICK, readyTimeoutMs: TIMEOUT_MS };
  const cluster = await startCluster({ directory: scratchDirectory(), ...options });
  onTestFinished(() => cluster.close());
  return cluster;
}

function dt(nodes: readonly ClusterNode[], ...args: string[]) {
  return run([...args, "--timeout", `${TIMEOUT_MS}`], {
    env: { DT_ENDPOINTS: nodes.map(formatAddress).join() },
  });
}

/** The client trusts the node that it meets first, so both orders matter. */
async function expectMixed(nodes: readonly ClusterNode[]): Promise<void> {
  for (const order of [nodes, nodes.toReversed()]) {
    const { code, stderr } = await dt(order, "cluster", "status");
    expect(stderr).toContain(MIXED);
    expect(code).toBe(CliExit.failed);
  }
}

test("cluster status fails across two clusters, and across a backup's cluster and its restore", async () => {
  const [one, other] = await Promise.all([start(1), start(1)]);
  const nodes = [one.node(1), other.node(1)];
  await expectMixed(nodes);

  const file = join(scratchDirectory(), "backup");
  const { dataDir, configFile } = other.node(1);
  await dt(one.nodes, "backup", "save", file);
  await other.node(1).kill();
  rmSync(dataDir, { recursive: true });
  const config = parse(readFileSync(configFile, "utf8"));
  const { id } = parse(readFileSync(one.node(1).configFile, "utf8")).cluster;
  writeFileSync(configFile, JSON.stringify({ ...config, cluster: { ...config.cluster, id } }));
  const identity = ["--cluster", id, "--node", "1", "--members", `1=${other.endpoints}`];
  expect(await run(["backup", "restore", file, "--data", dataDir, ...identity])).toMatchObject({
    code: CliExit.ok,
  });
  await other.node(1).start();
  await until(async () => (await dt(other.nodes, "cluster", "status")).code === CliExit.ok);
  await expectMixed(nodes);
});

test("cluster status does not call a removed node cut off", async () => {
  const cluster = await start(3);
  const removed = cluster.node(3);
  expect(await dt(cluster.nodes, "cluster", "remove", "3", "--yes")).toMatchObject({ code: 0 });
  await using raft = new RaftClient({ endpoints: [removed], timeoutMs: TIMEOUT_MS });
  await until(async () => ((await raft.status(removed)).groups[0]?.leaderlessMs ?? 0) > 3000);
  const { code, stdout } = await dt(cluster.nodes, "cluster", "status");
  expect(stdout).toMatch(/^3 .* removed /mu);
  expect(stdout).not.toContain("cut off");
  expect(code).toBe(CliExit.ok);
});
