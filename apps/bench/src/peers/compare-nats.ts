import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { TopicDirectory } from "@dt/server";
import { runClosedLoop, type LoopResult, type Operation } from "../harness/closed-loop.ts";
import { compareRounds, type Comparison, type Side } from "./comparison.ts";
import { warmUpMs } from "../kv/kv-bench.ts";
import { KvTarget } from "../kv-target.ts";
import { MqLoad, TOPIC } from "../mq/mq-load.ts";
import { NatsTarget } from "./nats-target.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { execFileSync } from "node:child_process";

export const NATS_OPERATIONS = ["produce", "consume", "work"] as const;
export type NatsOperation = (typeof NATS_OPERATIONS)[number];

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
  const ours: Side[] = [];
  const peer: Side[] = [];
  const othersCores: number[] = [];
  const onShare: OnShare = (share) => void othersCores.push(share.othersCores());
  const directory = mkdtempSync(join(options.directory, "dt-compare-"));
  try {
    for (let round = 0; round < rounds; round++) {
      ours.push(await measureOurs({ ...options, directory }, onShare));
      peer.push(await measurePeer({ ...options, directory }, onShare));
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  return compareRounds({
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
    ours,
    peer,
    othersCores,
  });
}

/** Told at the end of each measurement. */
export type OnShare = (share: MachineShare) => void;

export async function measureOurs(options: CompareNatsOptions, onShare: OnShare): Promise<Side> {
  const { replicas: nodes, directory, messageSize, batch, messages } = options;
  const target = await KvTarget.open({ nodes, endpoints: "", directory, nodeFlags: [] });
  try {
    await new TopicDirectory(target.raft, { timeoutMs: 60_000 }).create({ name: TOPIC });
    const load = new MqLoad(target.raft, messageSize, batch);
    if (options.op === "produce") {
      return await measureProduce(load.sendBatch, options, target.pids, onShare);
    }
    await load.fill(Math.ceil(messages / batch));
    const read = (): Promise<void> =>
      options.op === "work" ? load.workOnce(messages, CONCURRENCY) : load.readOnce(messages);
    return await measureRead(options, read, target.pids, onShare);
  } finally {
    await target.close();
  }
}

async function measurePeer(options: CompareNatsOptions, onShare: OnShare): Promise<Side> {
  const { replicas, directory, messageSize, batch, messages } = options;
  const nats = await NatsTarget.open(replicas, directory);
  try {
    nats.prepare(randomBytes(messageSize), batch);
    if (options.op === "produce") {
      const publish: Operation = (slot) => nats.publish(slot, batch);
      return await measureProduce(publish, options, nats.pids, onShare);
    }
    for (let sent = 0; sent < messages; sent += batch) {
      await nats.publish(0, batch);
    }
    const acks = options.op === "work" ? "explicit" : "all";
    const read = (): Promise<void> => nats.consume(messages, batch, acks);
    return await measureRead(options, read, nats.pids, onShare);
  } finally {
    await nats.close();
  }
}

/** Counts messages. */
async function measureProduce(
  operation: Operation,
  { batch, inFlight, seconds }: CompareNatsOptions,
  pids: readonly number[],
  onShare: OnShare,
): Promise<LoopResult> {
  let share = new MachineShare(pids);
  const result = await runClosedLoop(operation, {
    inFlight,
    warmUpMs: warmUpMs(seconds),
    measureMs: seconds * 1000,
    onMeasure: () => void (share = new MachineShare(pids)),
    onEnd: () => onShare(share),
  });
  return { ...result, opsPerSec: result.opsPerSec * batch };
}

async function measureRead(
  { messages, cold, directory }: CompareNatsOptions,
  read: () => Promise<void>,
  pids: readonly number[],
  onShare: OnShare,
): Promise<Side> {
  // The compilers of both sides settle at the first time.
  await read();
  if (cold) {
    makeCold(directory);
  }
  const share = new MachineShare(pids);
  const startMs = performance.now();
  await read();
  onShare(share);
  const seconds = (performance.now() - startMs) / 1000;
  const opsPerSec = Math.round(messages / seconds);
  return { opsPerSec, p50Us: 0, p99Us: 0, p999Us: 0, maxUs: 0, errors: 0 };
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
