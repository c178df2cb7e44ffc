import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { TopicAdmin } from "@dt/mq/broker";
import type { Operation } from "../harness/closed-loop.ts";
import { compareRounds, measureLoop, type Comparison, type Run } from "./comparison.ts";
import { KvTarget } from "../kv-target.ts";
import { MqLoad, TOPIC } from "../mq/mq-load.ts";
import { NatsTarget } from "./nats-target.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { execFileSync } from "node:child_process";
import { createScratch } from "../harness/scratch.ts";
import { throughputOnly } from "../harness/report.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";
import { requireInstalled } from "./peer-servers.ts";

export const NATS_OPERATIONS = ["produce", "consume", "work"] as const;
type NatsOperation = (typeof NATS_OPERATIONS)[number];

/** Jobs in flight per worker. */
const CONCURRENCY = 1000;

export interface CompareNatsOptions extends WarmUp {
  readonly op: NatsOperation;
  readonly replicas: number;
  readonly messageSize: number;
  /** Messages per batch. */
  readonly batch: number;
  readonly inFlight: number;
  /** The duration of each produce round in seconds. */
  readonly seconds: number;
  readonly rounds: number;
  /** The number of messages to consume. */
  readonly messages: number;
  /** Drops the files from the page cache before reading. */
  readonly cold: boolean;
  readonly directory: string;
}

/** Runs the same messages through a topic and through NATS JetStream in alternating rounds. */
export async function compareWithNats(options: CompareNatsOptions): Promise<Comparison> {
  requireInstalled("nats-server");
  const { op, replicas, messageSize, batch, inFlight, seconds, rounds, messages, cold } = options;
  using scratch = createScratch(options.directory, "compare");
  const inScratch = { ...options, directory: scratch.path };
  return await compareRounds({
    workload: `mq ${op}`,
    config: {
      replicas,
      messageSize,
      batch,
      ...(op === "produce" ? { inFlight, seconds } : { messages, from: cold ? "disk" : "memory" }),
      rounds,
      peer: "nats-server, JetStream on files, which does not sync",
    },
    fsync: "fsync; the peer none",
    ours: () => measureOurs(inScratch),
    peer: () => measurePeer(inScratch),
  });
}

export async function measureOurs(options: CompareNatsOptions): Promise<Run> {
  const { replicas: nodes, directory, messageSize, batch, messages } = options;
  await using target = await KvTarget.open({ nodes, directory });
  await new TopicAdmin(target.raft, { timeoutMs: 60_000 }).create({ name: TOPIC });
  const load = new MqLoad(target.raft, messageSize, batch);
  if (options.op === "produce") {
    return await measureProduce(load.sendBatch, options, target.pids);
  }
  await load.fill(Math.ceil(messages / batch));
  const read = (): Promise<void> =>
    options.op === "work" ? load.workOnce(messages, CONCURRENCY) : load.readOnce(messages);
  return await measureRead(options, read, target.pids);
}

async function measurePeer(options: CompareNatsOptions): Promise<Run> {
  const { replicas, directory, messageSize, batch, messages } = options;
  await using nats = await NatsTarget.open(replicas, directory);
  nats.prepare(randomBytes(messageSize), batch);
  if (options.op === "produce") {
    const publish: Operation = (slot) => nats.publish(slot, batch);
    return await measureProduce(publish, options, nats.pids);
  }
  for (let sent = 0; sent < messages; sent += batch) {
    await nats.publish(0, batch);
  }
  const acks = options.op === "work" ? "explicit" : "all";
  const read = (): Promise<void> => nats.consume(messages, batch, acks);
  return await measureRead(options, read, nats.pids);
}

/** Reports the throughput in messages. */
async function measureProduce(
  operation: Operation,
  options: CompareNatsOptions,
  pids: readonly number[],
): Promise<Run> {
  const run = await measureLoop(operation, options, pids);
  return { ...run, opsPerSec: run.opsPerSec * options.batch };
}

async function measureRead(
  { messages, cold, directory, warmUp }: CompareNatsOptions,
  read: () => Promise<void>,
  pids: readonly number[],
): Promise<Run> {
  await warmUpWith({ warmUp }, 1, read);
  if (cold) {
    makeCold(directory);
  }
  const share = new MachineShare(pids);
  const startMs = performance.now();
  await read();
  const othersCores = share.othersCores();
  const seconds = (performance.now() - startMs) / 1000;
  return { ...throughputOnly(Math.round(messages / seconds)), othersCores };
}

/** Drops all files below `directory` from the page cache. */
function makeCold(directory: string): void {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  // Only clean pages can be dropped.
  execFileSync("sync", ["--file-system", directory]);
  for (const file of files) {
    // With count=0, dd drops the cache for the whole file.
    execFileSync("dd", [`if=${file}`, "iflag=nocache", "count=0"], { stdio: "ignore" });
  }
}
