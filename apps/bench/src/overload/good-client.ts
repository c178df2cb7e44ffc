import { KvClient } from "@dt/kv";
import { MqClient } from "@dt/mq";
import type { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { runOpenLoop } from "../harness/open-loop.ts";
import type { Figures } from "../harness/report.ts";
import { codeOf, count, type Outcomes } from "./outcomes.ts";

export const GOOD_TOPIC = "orders";
const OPS_PER_SEC = 100;
/** Leaves time for a put or a send to fail with its own error first. */
const DELIVERY_TIMEOUT_MS = 35_000;

/** Continues after a warm-up, whose messages the consumer reads again. */
let nextId = 0;

/**
 * Runs a well-behaved client with default options. It alternates between a put, a get, a send, a put
 * that is timed until its watch event, and a send that is timed until it is consumed.
 */
export async function runGoodClient(
  raft: RaftClient,
  seconds: number,
): Promise<{ readonly figures: Figures; readonly errors: Outcomes }> {
  const errors: Outcomes = {};
  const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  const mq = new MqClient(raft);
  const awaited = new Map<string, () => void>();
  const untilDelivered = (id: string, write: Promise<unknown>): Promise<void> => {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timer = setTimeout(() => reject(new Error("not delivered")), DELIVERY_TIMEOUT_MS);
    awaited.set(id, resolve);
    return Promise.all([write, promise])
      .then(() => undefined)
      .finally(() => {
        clearTimeout(timer);
        awaited.delete(id);
      });
  };

  await using watch = await kv.watch("watched/", { prefix: true });
  watch
    .onEnd((error) => void (error !== null && count(errors, `watch ended ${codeOf(error)}`)))
    .onChange(({ events }) => events.forEach(({ key }) => awaited.get(key)?.()));
  using consumer = mq.consumer(GOOD_TOPIC, {
    from: "earliest",
    onError: (error) => count(errors, `fetch ${codeOf(error)}`),
  });
  consumer
    .run((message) => awaited.get(message.text() ?? "")?.())
    .catch((error: unknown) => count(errors, `consumer ended ${codeOf(error)}`));
  await using producer = mq.producer();

  const operations = Object.entries<(id: string) => Promise<unknown>>({
    put: (id) => kv.put("setting", id),
    get: () => kv.get("setting"),
    produce: (id) => producer.send(GOOD_TOPIC, { value: id }),
    watch: (id) => untilDelivered(`watched/${id}`, kv.put(`watched/${id}`, id)),
    consume: (id) => untilDelivered(id, producer.send(GOOD_TOPIC, { value: id })),
  });
  const schedule = (function* () {
    for (;;) {
      yield* operations;
    }
  })();
  const operation = async (): Promise<void> => {
    const [name, run] = schedule.next().value;
    await run(String(nextId++)).catch((error: unknown) => {
      count(errors, `${name} ${codeOf(error)}`);
      throw error;
    });
  };
  const times = { opsPerSec: OPS_PER_SEC, warmUpMs: 0, measureMs: seconds * 1000 };
  const figures = await runOpenLoop(operation, times);
  const total = Object.values(errors).reduce((sum, each) => sum + each, 0);
  return { figures: { ...figures, errors: total }, errors: { ...errors } };
}
