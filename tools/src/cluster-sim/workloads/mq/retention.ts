import { connect, type Delivery } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { staleResults } from "../../checks/freshness.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Call, Workload } from "../application.ts";

const TOPIC = "expiring";
const RETENTION_MS = 15_000;
/** A leader checks every 10 seconds. */
const CHECK_MS = 12_000;
/** The manual's bound. */
const EXPIRY_MS = RETENTION_MS + 60_000 + CHECK_MS;

/** Retention and trims must delete only what they may, and the rest must stay readable. */
export const retention: Workload = async (app, random) => {
  const { cluster } = app;
  const { losses, world } = cluster;
  const sends: { value: string; call: Call<Delivery> }[] = [];
  const starts: Call<number>[] = [];
  const problems: string[] = [];
  let trimmedOffset = 0;
  const isKept = (call: Call<unknown>): boolean =>
    call.outcome === "ok" && !losses.covers(TOPIC, call);
  await createTopic(
    cluster,
    TOPIC,
    1,
    drawReplicas(cluster, random),
    `--retention ${RETENTION_MS / 1000}s`,
  );

  const activity = app.activity("sends to the expiring topic", TOPIC);
  await app.client("archiver", async () => {
    const mq = await connect(cluster.endpoints, cluster.login("admin"));
    const producer = mq.producer();
    const send = (): Promise<unknown> => {
      // Retention advances in steps of 64 KiB.
      const value = app.newValue(random).padEnd(4000);
      return app.call(
        activity,
        () => producer.send(TOPIC, value),
        (call) => sends.push({ value, call }),
      );
    };
    app.repeat(1000, () => app.burst(random, send));
    app.repeat(3000, async () => {
      const { offset = 0 } = sends.at(-random.int(10, 40))?.call.result ?? {};
      const isTrim = random.chance(0.1);
      trimmedOffset = Math.max(trimmedOffset, isTrim ? offset : 0);
      const call = await app.call(null, async () =>
        isTrim
          ? new TopicAdmin(mq.raft).trim(TOPIC, 0, offset)
          : ((await mq.describe(TOPIC))[0]?.startOffset ?? 0),
      );
      starts.push(call);
      const { result: start = 0, endMs } = call;
      const young = sends.find(
        ({ call: sent }) =>
          sent.result?.offset === start - 1 &&
          sent.startMs + RETENTION_MS > endMs &&
          !losses.affects(TOPIC, { ...sent, endMs }),
      );
      if (start > trimmedOffset) {
        world.reach("expired message");
        problems.push(
          ...(young && app.hasExactTime(young.call.startMs)
            ? [`${young.value.trim()} expired at ${Math.round(endMs)} ms`]
            : []),
        );
      }
    });
  });

  return async () => {
    const stored = new Map<number, string>();
    await world.sleep(CHECK_MS);
    const { startOffset } = await cluster.program(async () => {
      const mq = await connect(cluster.endpoints, cluster.login("app"));
      const { offset: end } = await mq.producer().send(TOPIC, "end");
      for await (const message of mq.consumer(TOPIC, { from: "earliest", onSkipped() {} })) {
        stored.set(message.offset, message.text());
        if (message.offset >= end) {
          break;
        }
      }
      return (await mq.describe(TOPIC))[0] ?? { startOffset: 0 };
    });
    const retained = sends.filter(
      ({ call }) => isKept(call) && (call.result?.offset ?? 0) >= startOffset,
    );
    return [
      ...problems,
      ...retained.flatMap(({ value, call }) => {
        if (stored.get(call.result?.offset ?? 0) !== value) {
          return `${value.trim()} is missing at offset ${call.result?.offset}`;
        }
        return call.endMs + EXPIRY_MS < app.nowMs &&
          app.hasExactTime(0) &&
          !losses.affects(TOPIC, { ...call, endMs: app.nowMs })
          ? `${value.trim()} does not expire`
          : [];
      }),
      ...staleResults("the start offset", starts.filter(isKept)),
    ];
  };
};
