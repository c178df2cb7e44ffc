import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { startBroker } from "../src/broker/index.ts";
import { connect, type MqConnection } from "../src/index.ts";

const SLOW = { timeoutMs: 60_000 };
/** Longer than the pause before a retry, which would report the closed client. */
const RETRY_MS = 700;

const broker = await startBroker({ temporary: true });
afterAll(() => broker.close());
{
  await using mq = await connect(broker.endpoints, SLOW);
  await mq.createTopic("orders");
  await mq.topic("orders").send("pear");
}

const READERS = {
  consumer: (mq: MqConnection, options: object) => mq.consumer("orders", options),
  group: (mq: MqConnection, options: object) => mq.group(crypto.randomUUID(), "orders", options),
};

test.each(Object.entries(READERS))(
  "closing the client after a break from a %s's loop reports nothing",
  async (_, open) => {
    const errors: unknown[] = [];
    const mq = await connect(broker.endpoints, SLOW);
    const reader = open(mq, { from: "earliest", onError: (error: unknown) => errors.push(error) });
    for await (const message of reader) {
      expect(message.offset).toBe(0);
      break;
    }
    // The reader's next long poll is in flight after this round trip.
    await mq.describe("orders");
    await mq.close();
    await sleep(RETRY_MS);
    expect(errors).toEqual([]);
    await expect(reader.run(() => {})).rejects.toMatchObject({ code: "DT_RAFT_CLIENT_CLOSED" });
  },
);
