import { randomBytes } from "node:crypto";
import { MqClient } from "@dt/mq";
import { runClosedLoop } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { runOpenLoop } from "../harness/open-loop.ts";
import { timing, type CommonOptions } from "../harness/rounds.ts";
import { rounded } from "../harness/statistics.ts";
import { Workload } from "../harness/workload.ts";
import { HostedCluster } from "./hosted-cluster.ts";
import { createHosts } from "./hosts.ts";

const PARTITIONS = { small: 3, bulk: 12 };
const BULK_BYTES = 50_000;

export function linksCommand(): Workload {
  return new Workload("links", "measure small calls beside bulk data on limited links; needs Linux")
    .count("--megabits <n>", "rate of each node's link in Mbit/s", 100)
    .count("--in-flight <n>", "number of bulk messages in flight", 600)
    .duration("--seconds <s>", "duration of each measurement", 15)
    .warmUp()
    .dir()
    .output()
    .runs(runLinksBench);
}

async function runLinksBench(options: CommonOptions & { megabits: number }): Promise<object> {
  const { megabits, inFlight, directory } = options;
  const hosts = await createHosts();
  await Promise.all(hosts.map((host) => host.limit(megabits)));
  await using cluster = new HostedCluster(hosts, directory);
  await cluster.createTopic("small", PARTITIONS.small);
  await cluster.createTopic("bulk", PARTITIONS.bulk);
  const sender = (topic: keyof typeof PARTITIONS, value: Buffer): (() => Promise<unknown>) => {
    const producer = new MqClient(cluster.client()).producer();
    let count = 0;
    return () => producer.send(topic, { partition: count++ % PARTITIONS[topic], value });
  };
  const [tree, value] = [cluster.tree(), randomBytes(256)];
  const calls = [() => tree.put("bench/key", value), sender("small", value)];
  const pace = { ...timing(options), opsPerSec: 30 };
  const [idlePuts, idleSends] = await Promise.all(calls.map((call) => runOpenLoop(call, pace)));
  const [{ opsPerSec, errors }, puts, sends] = await Promise.all([
    runClosedLoop(sender("bulk", randomBytes(BULK_BYTES)), { ...timing(options), inFlight }),
    ...calls.map((call) => runOpenLoop(call, pace)),
  ]);
  const bulk = { linkShare: rounded((opsPerSec * BULK_BYTES * 8) / (megabits * 1e6)), errors };
  const environment = describeEnvironment("fsync");
  return { workload: "links", megabits, idlePuts, idleSends, puts, sends, bulk, environment };
}
