import { writeFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  RecordingSwitch,
  replayRecording,
  RpcClient,
  RpcServer,
  TopicSink,
  type Address,
  type RpcServer as Server,
} from "@dt/rpc";
import { expect, it, onTestFinished } from "vitest";
import { MqClient } from "../src/index.ts";
import { startMqCluster } from "./mq-cluster.ts";

const LENGTH = 300;
const CALLS = 40;
/** Large enough for the recording to span several messages. */
const BODY_BYTES = 20_000;

it("records the traffic of an RPC server in a topic, and replays it", async () => {
  const cluster = await startMqCluster(1, [7, 8]);
  onTestFinished(() => cluster.close());
  const mq = new MqClient(cluster.client, { groupId: 7 });
  const producer = mq.producer();
  onTestFinished(() => producer.close());
  const recording = new RecordingSwitch();
  const recorded = await listen(new RpcServer({}, { interceptors: [recording] }));
  for (const name of ["first", "second"]) {
    recording.start(new TopicSink(producer, "orders", name));
    const calls = Array.from({ length: CALLS }, (_, at) =>
      recorded.request(LENGTH, `${name} ${at}`.padEnd(BODY_BYTES)),
    );
    expect(new Set((await Promise.all(calls)).map(String))).toEqual(new Set([`${BODY_BYTES}`]));
    expect(await recording.stop()).toMatchObject({ recorded: 2 * CALLS, dropped: 0, error: null });
  }

  const parts: Buffer[] = [];
  const ends = (await mq.describe("orders")).map(({ nextOffset }) => nextOffset);
  const consumer = mq.consumer("orders", { from: "earliest" });
  onTestFinished(() => consumer.close());
  let left = ends.reduce((sum, end) => sum + end, 0);
  expect(left).toBeGreaterThan(4);
  const partitions = new Set<number>();
  for await (const { key, value, partition } of consumer) {
    if (String(key) === "second") {
      parts.push(Buffer.from(value ?? ""));
      partitions.add(partition);
    }
    if (--left === 0) {
      break;
    }
  }
  expect(partitions.size).toBe(1);
  const directory = await mkdtemp(join(tmpdir(), "dt-mq-recording-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const file = join(directory, "second");
  await writeFile(file, Buffer.concat(parts));
  const client = await listen(new RpcServer());
  expect(await replayRecording({ file, client })).toMatchObject({
    requests: CALLS,
    equal: CALLS,
    unreadBytes: 0,
  });
});

/** Returns a client of a server that responds with the length of the request body. */
async function listen(server: Server): Promise<RpcClient> {
  server.commands.on(LENGTH, (request, _body, start, end) => {
    request.replyBytes(Buffer.from(String(end - start)));
  });
  onTestFinished(() => server.close());
  const address: Address = await server.listen({ host: "127.0.0.1", port: 0 });
  const client = new RpcClient({ address });
  onTestFinished(() => client.close());
  await client.connect();
  return client;
}
