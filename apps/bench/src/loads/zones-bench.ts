import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { type Cluster } from "@dt/server";
import { simulateLinks } from "@dt/server/internal";
import { ClusterAdmin, CONFIG_GROUP_ID } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import { runClosedLoop, type LoopResult, type Operation } from "../harness/closed-loop.ts";
import { common, type Workload } from "../harness/workload.ts";
import { timing } from "../harness/rounds.ts";
import { rounded, sum } from "../harness/statistics.ts";
import { pause, poll } from "../harness/wait.ts";
import { KvTarget } from "../kv-target.ts";
import { MqLoad, TOPIC } from "../mq/mq-load.ts";
import type { LoadOptions } from "./load.ts";

interface ZonesOptions extends LoadOptions {
  readonly roundTrip: number;
  readonly stableSeconds: number;
}

const BATCH_MESSAGES = 1000;
const TIMEOUT_MS = 120_000;
const KEY = "bench/key";

export function zonesCommand(): Workload {
  return common(
    "zones",
    "measure three zones with delayed links, and the loss of the leaders' zone",
    128,
  )
    .count("--nodes <n>", "number of server processes to start", 6)
    .count("--round-trip <ms>", "round-trip time between zones", 40)
    .duration("--stable-seconds <s>", "time to count elections under a light load", 600)
    .runs(async (options: ZonesOptions) => {
      const report = await runZonesBench(options);
      const failed = ["errors", "elections"].filter((name) => report[name] !== 0);
      return { report, problems: failed.map((name) => `${report[name]} ${name}`) };
    });
}

/** The leaders and the writing client are in zone a. The reading client is in zone b. */
async function runZonesBench(options: ZonesOptions): Promise<Record<string, number>> {
  await using target = await KvTarget.open({ ...options, cluster: { zones: 3 } });
  const cluster = target.cluster as Cluster;
  await using raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const preferred = cluster.nodes.filter(({ zone }) => zone === "a");
  const leadersReturn = (): Promise<null> =>
    poll<null>(TIMEOUT_MS, 200, async () => {
      const { groups } = await admin.status();
      const isBack = groups.every(({ leaderId }) =>
        preferred.some(({ nodeId }) => nodeId === leaderId),
      );
      return isBack ? null : new Error("the leaders are not in the preferred zone");
    });
  await admin.setLeaderZones(["a"]);
  await new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS }).create({ name: TOPIC, partitions: 1 });
  await leadersReturn();

  const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID, session: true });
  const queue = new MqLoad(raft, 256, BATCH_MESSAGES);
  const both: Operation = (slot) => Promise.all([kv.put(KEY, "v"), queue.send(slot)]);
  let errors = 0;
  const run = (
    operation: Operation,
    inFlight: number,
    meanwhile: () => Promise<void> = async () => {},
  ): Promise<LoopResult> =>
    runClosedLoop(operation, {
      ...timing(options),
      inFlight,
      meanwhile,
      onError: () => void errors++,
    });

  const near = await run(queue.sendBatch, options.inFlight);
  cluster.delayZones(options.roundTrip);
  const far = await run(queue.sendBatch, options.inFlight);
  const write = await run(() => kv.put(KEY, "v"), 1);
  const read = await withClientInB(cluster, (tree) => run(() => tree.get(KEY, { stale: true }), 1));

  const loss = await run(both, 1, async () => {
    await Promise.all(preferred.map((node) => node.kill()));
    await both(0);
  });
  const comeback = await run(both, 1, async () => {
    await cluster.start();
    await leadersReturn();
  });
  const terms = async (): Promise<number> => {
    const replies = await Promise.all(preferred.map((node) => raft.status(node)));
    return sum(
      replies.flatMap(({ groups }) => groups),
      ({ term }) => term,
    );
  };
  const termsBefore = await terms();
  await run(both, 1, () => pause(options.stableSeconds * 1000));
  await queue.close();
  return {
    writeP50Us: write.p50Us,
    localReadP50Us: read.p50Us,
    messagesPerSec: far.opsPerSec * BATCH_MESSAGES,
    shareWithoutDelay: rounded(far.opsPerSec / near.opsPerSec),
    failoverMs: loss.longestGapMs,
    returnPauseMs: comeback.longestGapMs,
    elections: (await terms()) - termsBefore,
    errors,
  };
}

/** The client's requests to the other zones take a whole round trip. */
async function withClientInB<T>(cluster: Cluster, use: (tree: KvClient) => Promise<T>): Promise<T> {
  const setFaults = simulateLinks();
  const ports = cluster.nodes.filter(({ zone }) => zone !== "b").map(({ port }) => port);
  setFaults({ ports: [], delay: { ports, ms: cluster.zoneDelayMs } });
  await using raft = new RaftClient({ endpoints: cluster.nodes, zone: "b" });
  const result = await use(new KvClient(raft, { groupId: CONFIG_GROUP_ID }));
  setFaults({ ports: [] });
  return result;
}
