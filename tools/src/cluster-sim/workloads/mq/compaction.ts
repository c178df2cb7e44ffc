import { connect, type ReceivedMessage } from "@dt/mq";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Workload } from "../application.ts";
import { TopicHistory } from "./topic-history.ts";

const TOPIC = "users";

/** A compacted topic with tombstones. Every reader must get the latest message of each key. */
export const compaction: Workload = async (app, random) => {
  const { cluster } = app;
  // A tombstone has no value that could identify it.
  const idOf = ({ headers }: ReceivedMessage): string => String(headers["id"]);
  const history = new TopicHistory(app, TOPIC, { isCompacted: true, idOf });
  await createTopic(cluster, TOPIC, 1, drawReplicas(cluster, random), "--cleanup compact");
  await history.startConsumer(random, 1);
  const activity = app.activity("sends to the compacted topic", TOPIC);
  await app.client("user-writer", async ({ process }) => {
    const producer = (await connect(cluster.endpoints, app.options(random))).producer({
      compression: random.pick(["none", "gzip"]),
    });
    const send = (): Promise<unknown> => {
      // Most keys rest after a while, so their messages must survive many passes.
      const key = `user-${Math.floor(app.nowMs / 5000) + random.int(0, 3)}`;
      const [value, tombstone] = [app.newValue(random), random.chance(0.15)];
      return app.call(
        activity,
        () =>
          producer.send(TOPIC, {
            key,
            value: tombstone ? null : value,
            headers: { id: value.trim() },
          }),
        (call) => history.onSent(`user-writer/${process.pid}`, value, call, { key, tombstone }),
      );
    };
    app.repeat(700, () => app.burst(random, send));
  });
  return () => history.check();
};
