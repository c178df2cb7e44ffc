import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { TopicAdmin } from "@dt/server";
import type { Operation } from "../harness/closed-loop.ts";
import { compareRounds, measureLoop, type Comparison, type Run } from "./comparison.ts";
import { KvTarget } from "../kv-target.ts";
import { MqLoad, TOPIC } from "../mq/mq-load.ts";
import { NatsTarget } from "./nats-target.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { execFileSync } from "node:child_process";
import { createScratch } from "../harness/scratch.ts";
import { throughputOnly } from "../harness/report.ts";

export const NATS_OPERATIONS = ["produce", "consume", "work"] as const;
type NatsOperation = (typeof NATS_OPERATIONS)[number];

/** Jobs under way at a worker. */
const CONCURRENCY = 1000;

export interface CompareNatsOptions {
  readonly op: NatsOperation;
  readonly replicas: number;
  readonly messageSize: number;
  /** Messages that are handed over together. */
  readonly batch: number;
  readonly inFlight: number;
  /** Seconds of each round, where messages are sent. */
  readonly seconds: number;
  readonly rounds: number;
  /** Messages that are read. */
  readonly messages: number;
  /** They are read from the disk: the system has forgotten the files. */
  readonly cold: boolean;
  readonly directory: string;
}

/** The same messages through a topic and through a JetStream of NATS, in the same run, in turn. */
export async function compareWithNats(options: CompareNatsOptions): Promise<Comparison> {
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
    rounds,
    ours: () => measureOurs(inScratch),
    peer: () => measurePeer(inScratch),
  });
}

export async function measureOurs(options: CompareNatsOptions): Promise<Run> {
  const { replicas: nodes, directory, messageSize, batch, messages } = options;
  await using target = await KvTarget.open({ nodes, endpoints: "", directory, nodeFlags: [] });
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

/** Counts messages. */
async function measureProduce(
  operation: Operation,
  options: CompareNatsOptions,
  pids: readonly number[],
): Promise<Run> {
  const run = await measureLoop(operation, options, pids);
  return { ...run, opsPerSec: run.opsPerSec * options.batch };
}

async function measureRead(
  { messages, cold, directory }: CompareNatsOptions,
  read: () => Promise<void>,
  pids: readonly number[],
): Promise<Run> {
  // The compilers of both sides settle at the first time.
  await read();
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

/** The next reads of all files below `directory` come from the disk, and not from the memory of the system. */
function makeCold(directory: string): void {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  // Only what is on the disk can be dropped.
  execFileSync("sync", ["--file-system", directory]);
  for (const file of files) {
    // With no count, dd tells the system that the whole file is not needed any more.
    execFileSync("dd", [`if=${file}`, "iflag=nocache", "count=0"], { stdio: "ignore" });
  }
}
