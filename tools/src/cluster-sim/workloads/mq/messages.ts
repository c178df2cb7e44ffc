import { connect, type Message } from "@dt/mq";
import { partitionOf } from "@dt/mq/internal";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Workload } from "../application.ts";
import { consumerGroup } from "./consumer-group.ts";
import { TopicHistory } from "./topic-history.ts";

const TOPIC = "events";
/** Only full batches are in flight together, and few outages outlast the default timeout. */
const SMALL_PRODUCER = { batchBytes: 1024, timeoutMs: 3000 };

/** Producers of concurrent, keyed and compressed messages, a consumer, and a consumer group. */
export const messages: Workload = async (app, random) => {
  const { cluster } = app;
  const history = new TopicHistory(app, TOPIC);
  const partitions = random.int(1, 3);
  const problems: string[] = [];
  await createTopic(cluster, TOPIC, partitions, drawReplicas(cluster, random));

  await history.startConsumer(random, partitions, (message) => {
    const { key, headers, partition } = message;
    const text = message.text().trim();
    if (
      String(headers["id"]) !== text ||
      (key !== null && partitionOf(key, partitions) !== partition)
    ) {
      problems.push(
        `${text} has the key ${String(key)} and the id ${String(headers["id"])} in partition ${partition}`,
      );
    }
  });
  const checkGroup = await consumerGroup(app, random, history, partitions);

  const activities = Array.from({ length: partitions }, (_, at) =>
    app.activity(`sends to partition ${at}`, TOPIC),
  );
  for (const name of ["producer-1", "producer-2"]) {
    await app.client(name, async ({ process }) => {
      const compression = random.pick(["none", "none", "gzip", "zstd"]);
      const producer = (await connect(cluster.endpoints, app.options(random))).producer({
        compression,
        ...(name === "producer-2" && random.pick([{}, SMALL_PRODUCER])),
      });
      const send = (partition: number): Promise<unknown> => {
        const value = app.newValue(random).padEnd(name === "producer-2" ? 1000 : 0);
        const key = Buffer.from(`key-${random.int(1, 9)}`);
        const message: Message = {
          value,
          headers: { id: value.trim() },
          ...(partitionOf(key, partitions) === partition ? { key } : { partition }),
        };
        return app.call(
          activities[partition] ?? null,
          () => producer.send(TOPIC, message),
          (call) => history.onSent(`${name}/${process.pid}`, value, call),
        );
      };
      // Two loops for a partition keep later batches coming while an earlier one is retried.
      for (let loop = 0; loop <= partitions; loop++) {
        app.repeat(1200 * (partitions + 1), () => app.burst(random, () => send(loop % partitions)));
      }
    });
  }
  return async () => [...problems, ...(await history.check()), ...checkGroup()];
};
