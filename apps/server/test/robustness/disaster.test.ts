import { mkdirSync, realpathSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ExitCode, restoreBackup, saveBackup } from "@dt/cluster";
import {
  applyClusterRecovery,
  finishClusterRecovery,
  planClusterRecovery,
} from "@dt/cluster/internal";
import { offlineQueue } from "@dt/mq/broker";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test, vi, type TestContext } from "vitest";
import type { ClusterNode } from "../../src/index.ts";
import { startWorkloads, untilProgress } from "./all-workloads.ts";
import { controlClientNetwork } from "./client-network.ts";
import { UNHEALTHY } from "./one-address.ts";
import { APP, SecuredCluster } from "./secured-cluster.ts";
import { Loops } from "./workload.ts";

vi.setConfig({ testTimeout: 10 * TIMEOUT_MS });

test("all clients follow a promoted region, while the old one keeps writing until the link heals", async (context) => {
  const { secured, network, workloads, allowLoss, check } = await start(context);
  const { cluster } = secured;
  const [old, remote] = [cluster.nodes.slice(0, 2), cluster.node(3)];
  /** Resolves with the revision, or with 0 after a failure. */
  const put = (node: ClusterNode, key: string): Promise<number> =>
    secured.etcd(node, APP, "kv/put", { key: btoa(key) }).then(
      ({ status, body }) => (status === 200 ? Number(JSON.parse(body).header.revision) : 0),
      () => 0,
    );
  old.forEach(({ nodeId }) => cluster.cut(nodeId, remote.nodeId));
  await untilProgress(workloads);

  const otherPorts = old.flatMap((node) => [node.httpPort, node.etcdPort, node.kafkaPort]);
  network.block([...old.map(({ port }) => port), ...otherPorts]);
  old.forEach((node) => UNHEALTHY.add(node));
  const oldClients = new Loops();
  let oldRevision = 0;
  oldClients.add(200, async () => {
    oldRevision = Math.max(
      oldRevision,
      await network.beyond(() => put(cluster.node(1), "/app/old")),
    );
  });
  await expect(planClusterRecovery(secured.connect(APP), TIMEOUT_MS)).rejects.toThrow(
    "DT_RPC_DENIED",
  );
  const operator = secured.connect("root");
  const plan = await planClusterRecovery(operator, TIMEOUT_MS);
  expect(plan).toMatchObject({ gone: [1, 2], isFenced: true });
  allowLoss();
  await applyClusterRecovery(operator, plan!, TIMEOUT_MS, () => {});
  await finishClusterRecovery(operator, TIMEOUT_MS);
  await untilProgress(workloads);

  // Only native clients can tell the histories apart.
  network.block(otherPorts);
  old.forEach((node) => UNHEALTHY.delete(node));
  const before = oldRevision;
  await untilProgress(workloads);
  await until("another write in the old region", () => oldRevision > before);
  const exits = old.map(async (node) => (await node.exited)?.code);
  cluster.heal();
  expect(await Promise.all(exits)).toEqual([ExitCode.group, ExitCode.group]);
  network.block([]);
  await oldClients.stop();

  await check();
  expect(await put(remote, "/app/new")).toBeGreaterThan(oldRevision);
  const { status, body } = await secured.etcd(remote, APP, "kv/range", { key: btoa("/app/old") });
  expect([status, JSON.parse(body).kvs]).toEqual([200, undefined]);
});

test("all clients follow the restore of a backup", async (context) => {
  const { secured, workloads, allowLoss, check } = await start(context);
  const { cluster } = secured;
  const members = cluster.nodes.map(({ nodeId, host, port }) => ({ nodeId, host, port }));
  const file = join(scratchDirectory(), "backup");
  const connection = { endpoints: members, rpc: secured.login("root"), timeoutMs: TIMEOUT_MS };
  await saveBackup(file, { ...connection, messages: ["all"], queue: offlineQueue });
  await untilProgress(workloads);

  await Promise.all(cluster.nodes.map((node) => node.kill("SIGKILL")));
  let history: string | undefined;
  for (const { nodeId, dataDir: link } of cluster.nodes) {
    const dataDir = realpathSync(link);
    rmSync(dataDir, { recursive: true });
    mkdirSync(dataDir);
    const node = { clusterId: cluster.clusterId, nodeId, members, dataDir };
    ({ history } = await restoreBackup(file, { ...node, history, queue: offlineQueue }));
  }
  allowLoss();
  await cluster.start();
  await untilProgress(workloads);
  await check();
});

async function start(context: TestContext) {
  const secured =
    (await SecuredCluster.start()) ?? context.skip("needs permission to mount a file system");
  onTestFinished(({ task }) => {
    if (task.result?.state === "fail") {
      process.stderr.write(`${secured.lastWarnings()}\n`);
    }
  });
  const network = controlClientNetwork();
  const { workloads, visitors } = await startWorkloads(secured);
  await untilProgress(workloads);
  const all = Object.values(workloads);
  return {
    secured,
    network,
    workloads,
    allowLoss: () => all.forEach((workload) => workload.allowLoss?.()),
    check: async () => {
      await visitors.rotate(0);
      await untilProgress(workloads);
      await Promise.all(all.map((workload) => workload.check()));
    },
  };
}
