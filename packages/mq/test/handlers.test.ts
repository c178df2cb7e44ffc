import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { startBroker, type EmbeddedBroker } from "../src/broker/index.ts";
import { connect, MqClient, MqCommand, type MqChannel, type MqConnection } from "../src/index.ts";

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let broker: EmbeddedBroker;
let mq: MqConnection;
let topicCount = 0;

beforeAll(async () => {
  broker = await startBroker({ temporary: true });
  mq = await connect(broker.endpoints, { timeoutMs: 60_000 });
});

afterAll(async () => {
  await mq.close();
  await broker.close();
});

async function topicWith(...values: string[]): Promise<string> {
  const topic = `topic-${topicCount++}`;
  await mq.createTopic(topic);
  await using producer = mq.producer();
  await producer.sendBatch(topic, values);
  return topic;
}

async function unfinished(topic: string): Promise<number> {
  return (await mq.queues(topic)).reduce((sum, { left, open }) => sum + left + open, 0);
}

/** A client that passes each call through `pass`. */
function clientWith(pass: <T>(command: number, call: () => Promise<T>) => Promise<T>): MqClient {
  const channel: MqChannel = {
    call: (command, ...rest) => pass(command, () => mq.raft.call(command, ...rest)),
  };
  return new MqClient(channel);
}

describe("job.signal", () => {
  test("is aborted when a worker cannot renew its lease, and returning then does not complete the job", async () => {
    const topic = await topicWith("a");
    const network = Promise.withResolvers<void>();
    let isCut = false;
    const client = clientWith((_, call) => (isCut ? network.promise.then(call) : call()));
    const errors: unknown[] = [];
    const onError = (error: unknown): void => void errors.push(error);
    const worker = client.worker("q", topic, { leaseMs: 500, retryMs: 0, onError });
    await worker.run(async (_, job) => {
      if (job.tries === 1) {
        isCut = true;
        await once(job.signal, "abort");
        network.resolve();
      } else {
        void worker.close();
      }
    });
    expect(errors).toMatchObject([{ name: "AbortError" }]);
    expect(await unfinished(topic)).toBe(0);
  });

  test("a worker does not start a job that went to another worker while the response was delayed", async () => {
    const topic = await topicWith("a");
    const [taken, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const client = clientWith(async (command, call) => {
      const response = await call();
      if (command === MqCommand.take) {
        taken.resolve();
        await done.promise;
      }
      return response;
    });
    const ran: string[] = [];
    const slow = client.worker("q", topic, { leaseMs: 100 });
    void slow.run(() => void ran.push("slow"));
    await taken.promise;
    const other = mq.worker("q", topic);
    await other.run(() => void (ran.push("other"), other.close()));
    done.resolve();
    await slow.close();
    expect(ran).toEqual(["other"]);
  });
});

describe("close", () => {
  test("inside handlers waits for the other jobs, and all jobs complete", async () => {
    const topic = await topicWith("close", "close", "slow");
    const events: string[] = [];
    const worker = mq.worker("q", topic);
    await worker.run(
      async (message) => {
        await (message.text() === "close" ? worker.close() : mq.topics());
        events.push(message.text());
      },
      { concurrency: 3 },
    );
    expect(events).toEqual(["slow", "close", "close"]);
    expect(await unfinished(topic)).toBe(0);
  });

  test("that a handler does not await resolves after the handler's job is acknowledged", async () => {
    const topic = await topicWith("a");
    const own = await connect(broker.endpoints, { timeoutMs: 60_000 });
    const worker = own.worker("q", topic);
    await worker.run(() => void worker.close().then(() => own.close()));
    expect(await unfinished(topic)).toBe(0);
  });
});

test("a worker without onError warns of each failure, and names the job", async () => {
  const topic = await topicWith("a");
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  const worker = mq.worker("q", topic, { retryMs: 0 });
  await worker.run((_, { tries }) => {
    if (tries < 3) {
      throw new Error("no printer");
    }
    void worker.close();
  });
  expect(warnings).toEqual(
    [1, 2].map((tries) => `attempt ${tries} of job ${topic}/0/0 failed in queue "q": no printer`),
  );
});
