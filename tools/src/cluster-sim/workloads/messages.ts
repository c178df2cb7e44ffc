import { setTimeout as sleep } from "node:timers/promises";
import { connect, type GroupConsumer } from "@dt/mq";
import { CONFIG, COORDINATOR } from "../cluster/groups.ts";
import { createTopic, drawReplicas } from "../operator/groups.ts";
import type { Workload } from "./application.ts";
import { TopicHistory } from "./topic-history.ts";

export const TOPIC = "events";
const AFTER_LOSS = "DT_MQ_OFFSET_AHEAD";

/** A producer, a consumer, and a consumer group whose members come and go. */
export const messages: Workload = async (app, random) => {
  const { cluster, onError } = app;
  const history = new TopicHistory(app, TOPIC);
  const partitions = random.int(1, 3);
  const from = random.pick(["earliest", "latest"] as const);
  await createTopic(cluster, TOPIC, partitions, drawReplicas(cluster, random));

  await app.spawn("consumer").run(async () => {
    const consumer = (await connect(cluster.endpoints, app.options(random))).consumer(TOPIC, {
      from: "earliest",
      strictPositions: true,
      onError,
    });
    const activity = app.activity("consumer", TOPIC);
    void app.follow(TOPIC, AFTER_LOSS, async () => {
      for await (const message of consumer) {
        history.onRead("consumer", message, message.text());
        activity.servedMs = app.nowMs;
      }
    });
  });

  const group = `group-from-${from}`;
  const delivery = app.activity(group, TOPIC, COORDINATOR, CONFIG);
  let isAssigned = false;
  for (const name of ["member-1", "member-2"].slice(random.int(0, 1))) {
    await app.spawn(name).run(async () => {
      const mq = await connect(cluster.endpoints, app.options(random));
      const join = (): GroupConsumer => {
        const id = `${name}/${cluster.world.nextId()}`;
        const member = mq.group(group, TOPIC, {
          from,
          onError,
          onAssigned(assigned) {
            assigned.forEach(({ partition }) => history.onAssigned(id, partition));
            isAssigned = true;
          },
        });
        void app.follow(TOPIC, AFTER_LOSS, async () => {
          for await (const message of member) {
            history.onRead(id, message, message.text(), group);
            delivery.servedMs = app.nowMs;
          }
        });
        return member;
      };
      let member = join();
      app.repeat(1000, async () => {
        if (delivery.servedMs > 0 && random.chance(0.05)) {
          await app.call(null, () => member.close());
          await sleep(random.int(0, 5000));
          member = join();
        }
      });
    });
    // A group that starts at the end has its position before the first message is sent.
    await cluster.world.waitFor(30_000, () => (isAssigned ? [] : [name]));
    await cluster.world.sleep(500);
  }

  await app.spawn("producer").run(async () => {
    const producer = (await connect(cluster.endpoints, app.options(random))).producer();
    for (let partition = 0; partition < partitions; partition++) {
      const activity = app.activity(`sends to partition ${partition}`, TOPIC);
      app.repeat(300 * partitions, async () => {
        const value = app.newValue(random);
        history.onSent(
          "producer",
          value,
          await app.call(activity, () => producer.send(TOPIC, { partition, value })),
        );
      });
    }
  });
  return () => history.check();
};
