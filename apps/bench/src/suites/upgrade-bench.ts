import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { KvClient } from "@dt/kv";
import type { Cluster, ClusterNode } from "@dt/server";
import { prepareCluster } from "@dt/server/internal";
import { GroupAdmin } from "@dt/cluster";
import { type Operation, runClosedLoop } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvLoad } from "../kv/kv-load.ts";
import { KvTarget } from "../kv-target.ts";
import { compareLogs } from "../kv/log-comparison.ts";
import { WriteLedger } from "../kv/write-ledger.ts";
import { printProgress, Workload } from "../harness/workload.ts";
import { buildOther } from "./other-build.ts";
import { createScratch } from "../harness/scratch.ts";
import { pause } from "../harness/wait.ts";
import { figuresOf, type CheckedReport } from "../harness/report.ts";
import { warmUpMs, type WarmUp } from "../harness/rounds.ts";

export interface UpgradeOptions extends WarmUp {
  readonly nodes: number;
  readonly directory: string;
  readonly inFlight: number;
  readonly valueSize: number;
  readonly keys: number;
  /** The number of groups that share the keys and the writes in flight, including the config group. Default 1. */
  readonly groups?: number;
  /** The `dt.mjs` of the build to upgrade from. */
  readonly from: string;
  readonly onProgress: (line: string) => void;
}

/** The file next to a node's configuration that names the server program for its next start. */
export const BUILD_FILE = "build";

export const LAUNCHER: string = fileURLToPath(new URL("upgrade-server.js", import.meta.url));
const STOP_MS = 20_000;
/** How long the mixed-version cluster runs after each step. */
const MIXED_MS = 2000;
const SETTLE_MS = 60_000;
const WARM_UP_MS = 1000;
const run = promisify(execFile);

/** Performs a rolling upgrade to this build while clients of both builds call the cluster. */
export async function runUpgrade(options: UpgradeOptions): Promise<CheckedReport> {
  using scratch = createScratch(options.directory, "upgrade");
  const cluster = await prepareCluster({
    directory: scratch.path,
    nodeCount: options.nodes,
    settings: { log: { level: "warn" } },
    program: LAUNCHER,
  });
  try {
    const before = join(dirname(options.from), "..", "..", "server", "dist", "src", "main.js");
    cluster.nodes.forEach((node) => useBuild(node, before));
    await cluster.start();
    await cluster.waitUntilServing();
    return await upgrade(cluster, options);
  } finally {
    await cluster.close();
  }
}

async function upgrade(cluster: Cluster, options: UpgradeOptions): Promise<CheckedReport> {
  const { nodes, inFlight, valueSize, keys, groups = 1, from, onProgress } = options;
  const { endpoints } = cluster;
  const after = fileURLToPath(new URL("main.js", import.meta.resolve("@dt/server")));
  await using target = await KvTarget.open({ nodes, endpoints, directory: "" });
  const problems: string[] = [];
  const callAsBefore = async (value: string): Promise<void> => {
    for (const args of [
      ["put", "earlier", value],
      ["get", "earlier"],
    ]) {
      const argv = [from, "kv", ...args, "--endpoints", endpoints];
      await run(process.execPath, argv).catch((error: Error) => void problems.push(error.message));
    }
  };
  const slots = Math.ceil(inFlight / groups);
  const loads = (await treesOf(target, cluster, groups)).map((tree) => {
    const ledger = new WriteLedger(Math.max(slots, Math.ceil(keys / groups)));
    return { ledger, load: new KvLoad(tree, ledger.keyCount, slots, valueSize, ledger) };
  });
  const puts = loads.map(({ load }) => load.operation("put"));
  const put: Operation = (slot) => (puts[slot % groups] as Operation)(Math.floor(slot / groups));
  const result = await runClosedLoop(put, {
    inFlight: slots * groups,
    warmUpMs: warmUpMs(options, WARM_UP_MS),
    measureMs: 0,
    onError: (error) => void problems.push(String(error)),
    meanwhile: async () => {
      for (const node of cluster.nodes) {
        await callAsBefore(`before node ${node.nodeId}`);
        await node.stop(STOP_MS);
        useBuild(node, after);
        await node.start();
        onProgress(`node ${node.nodeId} is upgraded`);
        await pause(MIXED_MS);
      }
      await callAsBefore("at the end");
    },
  });
  for (const { load, ledger } of loads) {
    problems.push(...(await load.verify(ledger)));
  }
  const committedIndex = await target.settle(SETTLE_MS);
  await cluster.close();
  const logs = await compareLogs(
    cluster.nodes.map(({ dataDir }) => dataDir),
    committedIndex,
  );
  problems.push(...logs.problems);

  const report = {
    workload: "kv put while nodes are upgraded",
    config: { nodes, groups, inFlight, valueSize, keys },
    ...figuresOf(result),
    environment: describeEnvironment("fsync"),
    extra: {
      longestGapMs: result.longestGapMs,
      acknowledgedWrites: loads.reduce((sum, { ledger }) => sum + ledger.acknowledgedCount, 0),
      equalLogEntries: logs.equalEntries,
    },
  };
  return { report, problems };
}

/** Returns clients for the config group and for new groups replicated on all nodes. */
async function treesOf(target: KvTarget, cluster: Cluster, count: number): Promise<KvClient[]> {
  if (count === 1) {
    return [target.kv];
  }
  const members = cluster.nodes.map(({ nodeId }) => nodeId);
  const directory = new GroupAdmin(target.raft, { timeoutMs: SETTLE_MS });
  const added = await directory.addAll(
    Array.from({ length: count - 1 }, () => ({ kind: "tree", members })),
  );
  const trees = added.map(
    ({ groupId }) => new KvClient(target.raft, { groupId, timeoutMs: SETTLE_MS }),
  );
  return [target.kv, ...trees];
}

export function useBuild({ configFile }: ClusterNode, main: string): void {
  writeFileSync(join(dirname(configFile), BUILD_FILE), main);
}

export function upgradeCommand(): Workload {
  return new Workload(
    "upgrade",
    "run a rolling upgrade from another commit to this build under load",
  )
    .requiredOption("--from <commit>", "commit to upgrade from; it is built first")
    .count("--nodes <n>", "number of server processes", 3)
    .count("--keys <n>", "number of distinct keys", 20_000)
    .count("--groups <n>", "number of groups that share the load", 1)
    .count("--in-flight <n>", "number of writes in flight", 200)
    .valueSize()
    .dir()
    .warmUp()
    .output()
    .runs(async (options: UpgradeOptions) => {
      const { program: from } = await buildOther(options.from);
      return runUpgrade({ ...options, from, onProgress: printProgress });
    });
}
