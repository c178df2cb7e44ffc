// Compares one producer's throughput on the Kafka port with that on the native port, and measures
// the node's CPU time per batch. Exits with 1 if the ratio is too low.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decodeFetchReply, decodeOffset, encodeFetch, MqClient, MqCommand } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { startCluster, TopicAdmin } from "../src/index.ts";
import { KafkaProducer } from "./kafka-producer.ts";
import { processorMs } from "./processor-time.ts";

const TOPIC = "bench";
const MESSAGES = 1000;
const MESSAGE_BYTES = 256;
const IN_FLIGHT = 8;
const ROUNDS = 5;
const WARM_UP_MS = 500;
const MEASURE_MS = 1000;
const MIN_SHARE = 0.8;

interface Figures {
  /** Messages per second. */
  readonly rate: number;
  /** The node's CPU time per batch. */
  readonly processorMs: number;
}

async function measure(pid: number, send: () => Promise<unknown>): Promise<Figures> {
  const startMs = performance.now() + WARM_UP_MS;
  const endMs = startMs + MEASURE_MS;
  let [batches, all] = [0, 0];
  const beforeMs = processorMs(pid);
  const slot = async (): Promise<void> => {
    while (performance.now() < endMs) {
      await send();
      const nowMs = performance.now();
      batches += nowMs >= startMs && nowMs < endMs ? 1 : 0;
      all++;
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, slot));
  return {
    rate: Math.round((batches * MESSAGES * 1000) / MEASURE_MS),
    processorMs: (processorMs(pid) - beforeMs) / all,
  };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}

/** Builds a stored batch without a producer id, so that it can be sent repeatedly. */
async function makeBatch(raft: RaftClient, groupId: number): Promise<Buffer> {
  const producer = new MqClient(raft).producer({ idempotent: false, batchBytes: 1_000_000 });
  const message = { value: Buffer.alloc(MESSAGE_BYTES, 7) };
  await producer.sendBatch(
    TOPIC,
    Array.from({ length: MESSAGES }, () => message),
  );
  await producer.close();
  const wanted = { maxBytes: 1, waitMs: 0, parts: [{ groupId, offset: 0 }] };
  const fetched = await raft.call(MqCommand.fetch, groupId, encodeFetch, wanted, decodeFetchReply);
  return fetched.parts[0]?.bytes ?? Buffer.alloc(0);
}

const directory = mkdtempSync(join(tmpdir(), "dt-bench-"));
const [port = 0] = await freePorts(1);
const cluster = await startCluster({
  directory,
  nodeCount: 1,
  settings: { log: { level: "warn" }, kafka: { listen: { port } } },
});
const raft = new RaftClient({ endpoints: cluster.nodes });
try {
  const topics = new TopicAdmin(raft, { timeoutMs: 60_000 });
  const [groupId = 0] = (await topics.create({ name: TOPIC })).groups;
  const batch = await makeBatch(raft, groupId);
  const producer = await KafkaProducer.open(port, TOPIC, batch);
  const sendHere = (): Promise<number> =>
    raft.call(
      MqCommand.produce,
      groupId,
      (writer, bytes: Buffer) => writer.bytes(bytes),
      batch,
      decodeOffset,
    );
  const pid = cluster.nodes[0]?.pid ?? 0;
  const rounds: (readonly [kafka: Figures, own: Figures])[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const [kafka, own] = [await measure(pid, producer.send), await measure(pid, sendHere)];
    rounds.push([kafka, own]);
    process.stdout.write(`Kafka port ${kafka.rate}/s, native port ${own.rate}/s\n`);
  }
  producer.close();
  const share = median(rounds.map(([kafka, own]) => kafka.rate / own.rate));
  const [kafkaMs, ownMs] = [0, 1].map((at) =>
    median(rounds.map((two) => two[at]?.processorMs ?? 0)).toFixed(2),
  );
  process.stdout.write(`share ${share.toFixed(3)}, the median of ${ROUNDS} rounds\n`);
  process.stdout.write(
    `node CPU per batch: ${kafkaMs} ms on the Kafka port, ${ownMs} ms on the native port\n`,
  );
  // Also fails for NaN, if nothing was sent.
  if (!(share >= MIN_SHARE)) {
    process.stderr.write(`the share is below ${MIN_SHARE}\n`);
    process.exitCode = 1;
  }
} finally {
  await raft.close();
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
}
