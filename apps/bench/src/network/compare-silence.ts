import { EventEmitter, once } from "node:events";
import { MqClient } from "@dt/mq";
import { ClusterAdmin, CONFIG_GROUP_ID } from "@dt/cluster";
import { describeEnvironment } from "../harness/environment.ts";
import { runOpenLoop } from "../harness/open-loop.ts";
import { runRounds, warmUpMs } from "../harness/rounds.ts";
import { median } from "../harness/statistics.ts";
import { Workload } from "../harness/workload.ts";
import { measureGap, type FailoverOptions } from "../peers/compare-failover.ts";
import { EtcdTarget } from "../peers/etcd-target.ts";
import { requireInstalled } from "../peers/peer-servers.ts";
import { HostedCluster } from "./hosted-cluster.ts";
import { createHosts, type Host } from "./hosts.ts";

const PARTITIONS = 6;
const VALUE = Buffer.alloc(256);

type SilenceOptions = FailoverOptions & { readonly election: number };
type Waits = Record<string, number>;

export function compareSilenceCommand(): Workload {
  return new Workload(
    "silence",
    "compare the wait after the leader's host goes silent with etcd; needs Linux",
  )
    .count("--election <ms>", "shortest election timeout of both sides", 400)
    .count("--rounds <n>", "number of outages per side; the median is reported", 5)
    .warmUp()
    .dir()
    .output()
    .runs(compareSilence);
}

async function compareSilence(options: SilenceOptions): Promise<object> {
  requireInstalled("etcd");
  const hosts = await createHosts();
  const sides = await runRounds(options.rounds, [measureDt, measureEtcd], async (measure) => {
    try {
      return await measure(hosts, options);
    } finally {
      // Calls to the silent etcd node have no deadline, and end only with its reset.
      await Promise.all(hosts.map((host) => host.setConnected(true)));
    }
  });
  const [dt, etcd] = sides.map((runs) =>
    Object.fromEntries(
      Object.keys(runs[0] ?? {}).map((name) => [name, median(runs.map((run) => run[name] ?? 0))]),
    ),
  );
  const environment = describeEnvironment("fsync");
  return { workload: "a silent host", electionMs: options.election, dt, etcd, environment };
}

async function measureEtcd(hosts: Host[], options: SilenceOptions): Promise<Waits> {
  const { election, directory } = options;
  const flags = [
    `--election-timeout=${election}`,
    `--heartbeat-interval=${Math.floor(election / 5)}`,
  ];
  await using etcd = await EtcdTarget.open(hosts.length, directory, hosts, flags);
  const gapMs = await measureGap(
    warmUpMs(options, 3000),
    () => etcd.put("bench/gap", VALUE),
    async () => hosts[etcd.pids.indexOf((await etcd.leaderPid()) ?? 0)],
    (host) => host.setConnected(false),
  );
  return { gapMs };
}

async function measureDt(hosts: Host[], options: SilenceOptions): Promise<Waits> {
  const { election, directory } = options;
  // etcd draws its timeout from this range, and allows no longer heartbeat interval.
  const raft = {
    electionTimeoutMinMs: election,
    electionTimeoutMaxMs: 2 * election,
    heartbeatMs: Math.floor(election / 5),
    tickMs: Math.min(50, Math.floor(election / 10)),
  };
  await using cluster = new HostedCluster(hosts, directory, { raft });
  await cluster.createTopic("bench", PARTITIONS);
  const [plain, writer, reader] = [cluster.tree(), cluster.tree(true), cluster.tree()];
  const arrivals = new EventEmitter().setMaxListeners(0);
  let serial = 0;
  const deliver = (write: (id: string) => Promise<unknown>): Promise<unknown> => {
    const id = String(serial++);
    return Promise.all([once(arrivals, id, { signal: AbortSignal.timeout(60_000) }), write(id)]);
  };
  await using watch = await cluster.tree().watch("watched/", { prefix: true });
  watch.onChange(({ events }) =>
    events.forEach(({ key }) => arrivals.emit(key.slice("watched/".length))),
  );
  const producer = new MqClient(cluster.client()).producer();
  using consumer = new MqClient(cluster.client()).consumer("bench", { from: "earliest" });
  const consume = async (): Promise<never> => {
    for await (const { value } of consumer) {
      arrivals.emit(String(value));
    }
    throw new Error("the consumer stopped before the load did");
  };
  let sent = 0;
  const calls = {
    getMs: () => reader.get("bench/gap"),
    watchMs: () => deliver((id) => writer.put(`watched/${id}`, VALUE)),
    consumerMs: () =>
      deliver((value) => producer.send("bench", { partition: sent++ % PARTITIONS, value })),
  };
  const pace = { opsPerSec: 50, warmUpMs: warmUpMs(options, 3000), measureMs: 2000 + 4 * election };
  const waits: Waits = {};
  const loops = Object.entries(calls).map(async ([name, call]) => {
    const { maxUs, errors } = await runOpenLoop(call, pace);
    if (errors > 0) {
      throw new Error(`${errors} calls failed during the measurement of ${name}`);
    }
    waits[name] = Math.round(maxUs / 1000);
  });
  const gap = measureGap(
    pace.warmUpMs,
    () => plain.put("bench/gap", VALUE),
    async () => {
      const { groups } = await new ClusterAdmin(cluster.client()).status();
      const config = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
      return hosts.find(({ id }) => id === config?.leaderId);
    },
    (host) => host.setConnected(false),
  );
  const [gapMs] = await Promise.race([consume(), Promise.all([gap, ...loops])]);
  return { gapMs, ...waits };
}
