import { TopicAdmin } from "@dt/mq/broker";
import { runClosedLoop } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvTarget, type KvTargetOptions } from "../kv-target.ts";
import { MqLoad, TOPIC } from "./mq-load.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { runOpenLoop } from "../harness/open-loop.ts";
import { timing, warmUpWith, type WarmUp } from "../harness/rounds.ts";
import {
  figuresOf,
  throughputOnly,
  type Report,
  type Scalar,
  type Figures,
} from "../harness/report.ts";

/**
 * `produce` sends batches and `send` sends single messages, each with its own promise. `consume` reads all
 * messages of a topic. `work` processes them as work queue jobs that are acknowledged individually.
 */
export const MQ_OPERATIONS = ["produce", "send", "consume", "work"] as const;
export type MqOperation = (typeof MQ_OPERATIONS)[number];

export interface MqBenchOptions extends WarmUp, KvTargetOptions {
  readonly op: MqOperation;
  readonly messageSize: number;
  /** Messages per batch. */
  readonly batch: number;
  readonly inFlight: number;
  /** Messages per second on a fixed schedule, or 0 for as many as `inFlight` allows. */
  readonly rate: number;
  readonly partitions: number;
  /** Replicas per partition. 0 means one per node, up to three. */
  readonly replicas: number;
  readonly seconds: number;
  /** The number of messages in the consumed topic. */
  readonly messages: number;
}

/** Benchmarks one topic through the public client. Results count messages. */
export async function runMqBench(options: MqBenchOptions): Promise<Report> {
  await using target = await KvTarget.open(options);
  const topics = new TopicAdmin(target.raft, { timeoutMs: 60_000 });
  const replicas = options.replicas === 0 ? undefined : options.replicas;
  await topics.create({ name: TOPIC, partitions: options.partitions, replicas });
  const load = new MqLoad(target.raft, options.messageSize, options.batch);
  let share: MachineShare | null = null;
  let shares: Readonly<Record<string, Scalar>> = {};
  const onMeasure = (): void => void (share = new MachineShare(target.pids));
  const onEnd = (): void => void (shares = share?.toExtra() ?? {});
  const rates = await measure(load, options, onMeasure, onEnd);
  await load.close();
  const { op, messageSize, batch, inFlight, partitions, seconds, nodes, endpoints = "" } = options;
  const pace = options.rate === 0 ? { inFlight } : { rate: options.rate };
  return {
    workload: `mq ${op}`,
    config: {
      messageSize,
      ...(op === "produce" ? { batch } : {}),
      ...(op === "consume" || op === "work" ? { messages: options.messages } : {}),
      ...(op === "consume" ? {} : pace),
      partitions,
      ...(replicas === undefined ? {} : { replicas }),
      seconds,
      ...(endpoints === "" ? { nodes } : { endpoints }),
    },
    ...rates,
    environment: describeEnvironment("fsync"),
    extra: { mibPerSec: Math.round((rates.opsPerSec * messageSize) / 2 ** 20), ...shares },
  };
}

async function measure(
  load: MqLoad,
  { op, batch, inFlight, rate, messages, seconds, warmUp }: MqBenchOptions,
  onMeasure: () => void,
  onEnd: () => void,
): Promise<Figures> {
  const { warmUpMs, measureMs } = timing({ seconds, warmUp });
  if (op === "consume") {
    await load.fill(Math.ceil(messages / batch));
    const opsPerSec = await load.consume(warmUpMs, measureMs, onMeasure);
    onEnd();
    return throughputOnly(opsPerSec);
  }
  if (op === "work") {
    await load.fill(Math.ceil(messages / batch));
    await warmUpWith({ warmUp }, 1, () => load.workOnce(messages, inFlight));
    onMeasure();
    const startMs = performance.now();
    await load.workOnce(messages, inFlight);
    const opsPerSec = Math.round((messages * 1000) / (performance.now() - startMs));
    onEnd();
    return throughputOnly(opsPerSec);
  }
  const operation = op === "produce" ? load.sendBatch : load.send;
  const count = op === "produce" ? batch : 1;
  const times = { warmUpMs, measureMs, onMeasure, onEnd };
  const result = await (rate > 0
    ? runOpenLoop(operation, { ...times, opsPerSec: rate / count })
    : runClosedLoop(operation, { ...times, inFlight }));
  return { ...figuresOf(result), opsPerSec: result.opsPerSec * count };
}
