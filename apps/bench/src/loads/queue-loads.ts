import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { TopicAdmin } from "@dt/mq/broker";
import { throughputOnly } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { rounded, sum } from "../harness/statistics.ts";
import { pause } from "../harness/wait.ts";
import type { KvTarget } from "../kv-target.ts";
import { buildClient, runClient } from "./foreign-client.ts";
import { measureLoad, startServers, type LoadOptions, type LoadResult } from "./load.ts";
import { warmUpWith } from "../harness/rounds.ts";

export interface QueueLoadOptions extends LoadOptions {
  readonly partitions: number;
}

export const TOPIC = "bench";
const FOOTPRINT_ROUND_MS = 100;

/** Resolves with the milliseconds that it took. */
export async function createTopic(target: KvTarget, partitions: number): Promise<number> {
  await using raft = new RaftClient({ endpoints: target.raft.endpoints(), timeoutMs: 120_000 });
  const startMs = performance.now();
  await new TopicAdmin(raft, { timeoutMs: 120_000 }).create({ name: TOPIC, partitions });
  return Math.round(performance.now() - startMs);
}

/** librdkafka sends keyed messages through the Kafka port. */
export async function kafkaLoad(options: QueueLoadOptions): Promise<LoadResult> {
  using scratch = createScratch(options.directory);
  const program = await buildClient("kafka", scratch.path);
  await using target = await startServers(options, "kafka");
  const createMs = await createTopic(target, options.partitions);
  const result = await runClient(
    program,
    [target.cluster?.kafkaEndpoints ?? "", TOPIC],
    target.pids,
    options,
  );
  return { ...result, extra: { ...result.extra, createMs } };
}

/** An operation lasts from the send until a consumer at the end of the topic has the message. */
export async function tailLoad(options: QueueLoadOptions): Promise<LoadResult> {
  await using target = await startServers(options);
  await createTopic(target, options.partitions);
  const client = new MqClient(target.raft);
  await using producer = client.producer();
  using consumer = client.consumer(TOPIC, { from: "earliest" });
  const values = Array.from({ length: options.inFlight }, (_, slot) => {
    const value = randomBytes(options.valueSize);
    value.writeUInt32BE(slot);
    return value;
  });
  const onReceived: (() => void)[] = [];
  const consume = async (): Promise<never> => {
    for await (const messages of consumer.batches()) {
      for (const { value } of messages) {
        onReceived[value?.readUInt32BE() ?? -1]?.();
      }
    }
    throw new Error("the consumer stopped before the load did");
  };
  const send = (slot: number): Promise<void> =>
    new Promise((resolve, reject) => {
      onReceived[slot] = resolve;
      producer
        .send(TOPIC, { partition: slot % options.partitions, value: values[slot] as Buffer })
        .catch(reject);
    });
  return await Promise.race([consume(), measureLoad(target.pids, options, send)]);
}

/** Each partition gets ten messages per second. Reports the added disk space relative to the replicated values. */
export async function footprintLoad(options: QueueLoadOptions): Promise<LoadResult> {
  const { partitions, valueSize, nodes, seconds } = options;
  await using target = await startServers(options);
  const emptyBytes = sum(target.dataDirectories, diskBytes);
  await createTopic(target, partitions);
  await using producer = new MqClient(target.raft).producer();
  const value = randomBytes(valueSize);
  const rounds = Math.ceil((seconds * 1000) / FOOTPRINT_ROUND_MS);
  let sent = 0;
  const sendRound = async (): Promise<void> => {
    sent += partitions;
    const sends = Array.from({ length: partitions }, (_, partition) =>
      producer.send(TOPIC, { partition, value }),
    );
    await Promise.all([...sends, pause(FOOTPRINT_ROUND_MS)]);
  };
  await warmUpWith(options, 0, sendRound);
  const startMs = performance.now();
  for (let round = 0; round < rounds; round++) {
    await sendRound();
  }
  const opsPerSec = Math.round((rounds * partitions * 1000) / (performance.now() - startMs));
  const addedBytes = sum(target.dataDirectories, diskBytes) - emptyBytes;
  const diskRatio = rounded(addedBytes / (sent * valueSize * Math.min(nodes, 3)));
  return {
    ...throughputOnly(opsPerSec),
    extra: { diskMiB: Math.round(addedBytes / 2 ** 20), diskRatio },
  };
}

function diskBytes(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return sum(
    names,
    (name) => 512 * (statSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0),
  );
}
