import { connect, type Socket } from "node:net";
import { KvClient, Releases } from "@dt/kv";
import { describeEnvironment } from "../harness/environment.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import { processorSeconds } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { pause, poll } from "../harness/wait.ts";
import { Workload } from "../harness/workload.ts";
import { CappedCluster, HOST, type CappedClusterOptions } from "../overload/capped-cluster.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";

interface PollsOptions extends WarmUp, CappedClusterOptions {
  readonly instances: number;
  readonly keys: number;
  readonly rounds: number;
}

const NAMESPACE = "bench";
const LATE_MS = 120_000;
/** Fewer than a node's limit of concurrent requests. */
const STARTS_AT_ONCE = 200;

/** Measures the time from the start of a publish until each long poll has the release. */
export async function runPollsBench(options: PollsOptions): Promise<Report> {
  const { instances, keys, rounds, memoryMib, nodes = 1 } = options;
  using scratch = createScratch(options.directory);
  const httpConnections = Math.ceil(instances / 0.9) + 10;
  await using cluster = await CappedCluster.prepare({
    ...options,
    directory: scratch.path,
    httpConnections,
  });
  await cluster.start();
  const port = cluster.ports[0]?.http ?? 0;
  const releases = new Releases(new KvClient(cluster.raft, { groupId: 1 }), NAMESPACE);
  const publish = async (round: number): Promise<void> => {
    const values = Array.from(
      { length: keys },
      (_, i) => [`group${i % 10}/key${i}`, Buffer.from(`value ${round}`)] as const,
    );
    await releases.replace(await releases.state(), new Map(values), { author: "bench" });
  };
  const when = (
    what: string,
    isMet: () => boolean | Promise<boolean>,
    everyMs: number,
  ): Promise<unknown> =>
    poll(
      LATE_MS,
      everyMs,
      async () => (await isMet()) || new Error(cluster.exits[0] ?? `timed out waiting for ${what}`),
    );
  const confirmed = (): Promise<unknown> =>
    when(
      "the instances to confirm the release",
      async () =>
        (await releases.instances()).filter(
          (each) => "status" in each && each.status === "current" && each.isUnconfirmed !== true,
        ).length === instances,
      500,
    );

  const latencies = new LatencyHistogram();
  let [received, errors, startMs, deliverMs, confirmMs, cpuSeconds] = [0, 0, 0, 0, 0, 0];
  const onResponse = (status: number): void => {
    received += Number(status === 200);
    errors += Number(status !== 200 && status !== 304);
    if (status === 200 && startMs > 0) {
      latencies.recordMs(performance.now() - startMs);
    }
  };
  await publish(0);
  using sockets = new DisposableStack();
  for (let i = 1; i <= instances; i++) {
    sockets.adopt(follow(port, `instance-${i}`, onResponse), (socket) =>
      socket.removeAllListeners("close").destroy(),
    );
    if (i % STARTS_AT_ONCE === 0 || i === instances) {
      await when("the first responses", () => received >= i, 10);
    }
  }
  await confirmed();
  let published = 0;
  const deliver = async (): Promise<void> => {
    await publish(++published);
    await when("the release", () => received >= instances * (published + 1), 10);
  };
  await warmUpWith(options, 0, () => deliver().then(confirmed));
  for (let round = 1; round <= rounds; round++) {
    await pause(1000);
    const before = processorSeconds(cluster.pids) ?? 0;
    startMs = performance.now();
    await deliver();
    cpuSeconds = Math.max(cpuSeconds, (processorSeconds(cluster.pids) ?? 0) - before);
    deliverMs += performance.now() - startMs;
    await confirmed();
    confirmMs = Math.max(confirmMs, performance.now() - startMs);
  }
  return {
    workload: "config polls",
    config: { nodes, memoryMib, instances, keys, rounds },
    opsPerSec: Math.round((latencies.count * 1000) / deliverMs),
    ...latencies.percentiles(),
    errors,
    environment: describeEnvironment("fsync"),
    extra: {
      deliveryCpuMs: Math.round(cpuSeconds * 1000),
      confirmMs: Math.round(confirmMs),
      serverMiB: cluster.peakMiB,
      longestStallMs: cluster.longestStallMs(),
    },
  };
}

/** Polls on one connection, and asks again at once. Node's HTTP client would need more CPU than the server. Status 0 is a disconnect. */
function follow(port: number, id: string, onResponse: (status: number) => void): Socket {
  const socket = connect(port, HOST).setEncoding("latin1");
  let [etag, text] = ["", ""];
  const ask = (): boolean =>
    socket.write(
      `GET /v1/config/${NAMESPACE}?id=${id}&waitMs=600000 HTTP/1.1\r\nHost: ${HOST}\r\nIf-None-Match: ${etag}\r\n\r\n`,
    );
  socket.on("data", (chunk: string) => {
    text += chunk;
    const end = text.indexOf("\r\n\r\n");
    const head = text.slice(0, Math.max(0, end));
    if (
      end >= 0 &&
      text.length >= end + 4 + Number(/^content-length: (\d+)/imu.exec(head)?.[1] ?? 0)
    ) {
      etag = /^etag: (.+)/imu.exec(head)?.[1] ?? etag;
      text = "";
      onResponse(Number(head.slice(9, 12)));
      ask();
    }
  });
  // An error also closes the socket.
  socket.on("error", () => socket.destroy()).on("close", () => onResponse(0));
  ask();
  return socket;
}

export function pollsCommand(): Workload {
  return new Workload(
    "polls",
    "benchmark the time until a release reaches instances that wait over HTTP",
  )
    .count("--instances <n>", "number of long polls, all on one node", 10_000)
    .count("--keys <n>", "number of settings in the release", 100)
    .count("--rounds <n>", "number of releases", 3)
    .count("--nodes <n>", "number of server processes to start", 1)
    .count("--memory-mib <n>", "memory of each server process", 1024)
    .dir()
    .nodeFlags()
    .warmUp()
    .output()
    .runs(runPollsBench);
}
