import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { MqClient } from "@dt/mq";
import type { Scalar } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { rounded, sum } from "../harness/statistics.ts";
import { pause, poll } from "../harness/wait.ts";
import { KvTarget } from "../kv-target.ts";
import { NatsTarget } from "../peers/nats-target.ts";
import { buildOther } from "../suites/other-build.ts";
import { measureLoad, startServers, type LoadResult } from "./load.ts";
import { createTopic, TOPIC, type QueueLoadOptions } from "./queue-loads.ts";
import { warmUpWith } from "../harness/rounds.ts";

interface RoundsOptions extends QueueLoadOptions {
  readonly counts?: boolean;
  readonly peer?: boolean;
}

/** The rounds before the measurement, for each of its seconds. The code is optimized after about 40,000. */
const WARM_UP_ROUNDS = 4000;

/** One message is in flight on each partition, so each message is one raft round. */
export async function roundsLoad(options: RoundsOptions): Promise<LoadResult> {
  const { partitions, nodes, directory } = options;
  const load = { ...options, inFlight: partitions };
  const value = randomBytes(options.valueSize);
  if (options.peer === true) {
    await using nats = await NatsTarget.open(nodes, directory);
    await nats.addStreams(partitions, nodes);
    return withCpu(await measureLoad(nats.pids, load, (slot) => nats.publishTo(slot, value)));
  }
  using scratch = createScratch(directory);
  const file = join(scratch.path, "counts");
  await using target =
    options.counts === true ? await startCounting(options, file) : await startServers(options);
  await createTopic(target, partitions);
  await using producer = new MqClient(target.raft).producer();
  let sent = 0;
  const send = (partition: number): Promise<unknown> =>
    producer.send(TOPIC, { partition, value }).then(() => sent++);
  const rounds = Math.ceil((WARM_UP_ROUNDS * options.seconds) / partitions);
  await Promise.all(
    Array.from({ length: partitions }, (_, partition) =>
      warmUpWith(options, rounds, () => send(partition)),
    ),
  );
  const counting =
    options.counts === true
      ? count(target.pids, file, options.seconds, () => sent)
      : Promise.resolve({});
  const warm = options.warmUp === undefined ? load : { ...load, warmUp: 0 };
  const [result, counts] = await Promise.all([measureLoad(target.pids, warm, send), counting]);
  return withCpu({ ...result, extra: { ...result.extra, ...counts } });
}

function withCpu(result: LoadResult): LoadResult {
  const serverUs = Math.round((Number(result.extra["serverCores"]) * 1e6) / result.opsPerSec);
  return { ...result, extra: { ...result.extra, serverUs } };
}

async function startCounting(options: RoundsOptions, file: string): Promise<KvTarget> {
  const other = options.servers === undefined ? null : await buildOther(options.servers);
  const root =
    other === null
      ? fileURLToPath(new URL("../../../../../", import.meta.url))
      : join(other.program, "../../../..");
  writeFileSync(file, "");
  process.env["BENCH_COUNTS"] = JSON.stringify({ root, file });
  return KvTarget.open({
    ...options,
    cluster: { program: fileURLToPath(new URL("counting-server.js", import.meta.url)) },
  });
}

/** Returns the work of all servers for one round. The first half of the time counts memory and system calls, the second half calls. */
async function count(
  pids: readonly number[],
  file: string,
  seconds: number,
  sent: () => number,
): Promise<Record<string, Scalar>> {
  const marks: number[] = [];
  for (const waitMs of [0, seconds * 500, seconds * 500]) {
    await pause(waitMs);
    pids.forEach((pid) => process.kill(pid, "SIGWINCH"));
    marks.push(sent());
  }
  const lines = await poll<string[]>(60_000, 50, () => {
    const written = readFileSync(file, "utf8").split("\n").slice(0, -1);
    return Promise.resolve(
      written.length === marks.length * pids.length
        ? written
        : new Error("a server did not report its counts"),
    );
  });
  const totals = lines.map((line) => JSON.parse(line) as Record<string, number>);
  const perRound = (name: string, signal: number): [string, Scalar] => {
    const at = (wanted: number): number =>
      sum(totals, (each) => (each["signal"] === wanted ? (each[name] ?? NaN) : 0));
    return [
      name,
      rounded((at(signal + 1) - at(signal)) / ((marks[signal] ?? 0) - (marks[signal - 1] ?? 0))),
    ];
  };
  return Object.fromEntries([
    ...["bytesAllocated", "readsAndWrites"].map((name) => perRound(name, 1)),
    ...["raftMessages", "groupTurns", "coreSteps", "threadPoolJobs"].map((name) =>
      perRound(name, 2),
    ),
  ]);
}
