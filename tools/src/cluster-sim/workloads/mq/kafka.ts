import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@dt/codec/internal";
import type { Delivery } from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import type * as KafkaJs from "kafkajs";
import type { Cluster } from "../../cluster/cluster.ts";
import { CONFIG, COORDINATOR } from "../../cluster/groups.ts";
import type { Machine } from "../../cluster/machine.ts";
import { sample } from "../../cluster/sample.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import { current } from "../../runtime/context.ts";
import type { Activity, Application, Call, Workload } from "../application.ts";
import { TopicHistory } from "./topic-history.ts";

const TOPIC = "orders";
/** A new idempotent producer of kafkajs asks for all topics, and fails if any partition has no leader. */
const NEEDS = [TOPIC, CONFIG, "events", "jobs", "scratch", "users", "expiring", "ticks", "guarded"];
const GROUP = "kafka-group";
const PORT = 9092;
const GZIP = 1;
/** The servers need these in `Layout.settings`. */
export const KAFKA_SETTINGS = { kafka: { listen: { host: "0.0.0.0", port: PORT } } };

const require = createRequire(import.meta.url);
const log = (error: unknown): void => current().onOutput(messageOf(error));

/** Idempotent producers and a consumer group of kafkajs. Each is replaced only when it gives up. */
export const kafka: Workload = async (app, random) => {
  const { cluster } = app;
  const history = new TopicHistory(app, TOPIC, { isKafka: true });
  const partitions = random.int(1, 2);
  await createTopic(cluster, TOPIC, partitions, drawReplicas(cluster, random));
  for (let partition = 0; partition < partitions; partition++) {
    const activity = app.activity(`Kafka sends to partition ${partition}`, ...NEEDS);
    await app.client(`kafka-producer-${partition}`, async () =>
      produce(app, history, activity, partition, random),
    );
  }
  // Faults begin when the group has read each partition. With committed offsets, it needs no restart after a restore or a recovery.
  const reads = Array.from({ length: partitions }, (_, partition) =>
    app.activity(`Kafka reads of partition ${partition}`, ...NEEDS, COORDINATOR),
  );
  for (const name of ["kafka-member-1", "kafka-member-2"].slice(random.int(0, 1))) {
    void app.client(name, async () => {
      for (;;) {
        const consumer = clientOf(cluster).consumer({
          groupId: GROUP,
          sessionTimeout: 6000,
          rebalanceTimeout: 3000,
          heartbeatInterval: 1000,
          maxWaitTimeInMs: 1000,
          retry: { retries: 2, restartOnFailure: async () => false },
        });
        consumer.on(consumer.events.GROUP_JOIN, ({ payload }) =>
          payload.memberAssignment[TOPIC]?.forEach((each) => history.onAssigned(name, each)),
        );
        const crashed = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve));
        const eachMessage: KafkaJs.EachMessageHandler = async ({ partition, message }) => {
          const position = { partition, offset: Number(message.offset) };
          history.onRead(name, position, String(message.value), GROUP);
          (reads[partition] as Activity).servedMs = app.nowMs;
        };
        await consumer
          .subscribe({ topic: TOPIC, fromBeginning: true })
          .then(() => consumer.run({ eachMessage }))
          .then(() => crashed, log);
        consumer.disconnect().catch(log);
        await sleep(500);
      }
    });
  }
  return () => history.check();
};

function produce(
  app: Application,
  history: TopicHistory,
  activity: Activity,
  partition: number,
  random: SimRandom,
): void {
  const name = `producer/${current().pid}`;
  const open = (): KafkaJs.Producer =>
    clientOf(app.cluster).producer({ idempotent: true, retry: { retries: 3 } });
  let producer = open();
  app.repeat(700, async () => {
    const values = Array.from({ length: random.int(1, 3) }, () => app.newValue(random));
    const calls = values.map((value) => {
      const call: Call<Delivery> = { startMs: app.nowMs, endMs: Infinity, outcome: "unknown" };
      history.onSent(name, value, call);
      return call;
    });
    try {
      await producer.connect();
      const [sent] = await producer.send({
        topic: TOPIC,
        timeout: 3000,
        compression: random.pick([0, GZIP]),
        messages: values.map((value) => ({ partition, value })),
      });
      calls.forEach((call, at) =>
        Object.assign(call, {
          endMs: app.nowMs,
          outcome: "ok",
          result: { partition, offset: Number(sent?.baseOffset) + at },
        }),
      );
      activity.servedMs = calls[0]?.startMs ?? 0;
    } catch (error) {
      log(error);
      calls.forEach((call) => Object.assign(call, { endMs: app.nowMs }));
      // kafkajs would give the next message the same sequence number.
      producer.disconnect().catch(log);
      producer = open();
    }
  });
}

/** The ids of the brokers that a node names. */
export async function brokersAt(cluster: Cluster, machine: Machine): Promise<number[]> {
  const admin = clientOf(cluster, machine).admin();
  await admin.connect();
  const { brokers } = await admin.describeCluster();
  await admin.disconnect();
  return brokers.map(({ nodeId }) => nodeId);
}

/** Only the runs that use kafkajs load it. With `bootstrap`, the client starts at that node only. */
export function clientOf(cluster: Cluster, bootstrap?: Machine): KafkaJs.Kafka {
  // kafkajs would fill its own threads with lookups of a dead name, which dt cannot prevent.
  current().lookupThreads = Infinity;
  const { Kafka, logLevel } = require("kafkajs") as typeof KafkaJs;
  // Each connection would poll every millisecond for the end of throttling, which dt does not use.
  const queue = require("kafkajs/src/network/requestQueue") as { prototype: object };
  Reflect.set(queue.prototype, "scheduleCheckPendingRequests", () => {});
  const { user: username, password = "" } = cluster.login("app");
  return new Kafka({
    // The operator removes abandoned nodes from this list.
    brokers: () =>
      sample(current().random, bootstrap ? [bootstrap] : cluster.machines, Infinity).map(
        ({ name }) => `${name}:${PORT}`,
      ),
    ...(username !== undefined && { sasl: { mechanism: "scram-sha-256", username, password } }),
    // The default of one second is shorter than the lookup of a slow name.
    connectionTimeout: 3000,
    requestTimeout: 4000,
    retry: { retries: 1, maxRetryTime: 1000 },
    logLevel: logLevel.ERROR,
    logCreator:
      () =>
      ({ log: { message, broker = "", error = "" } }) =>
        log(`${broker} ${message} ${error}`),
  });
}
