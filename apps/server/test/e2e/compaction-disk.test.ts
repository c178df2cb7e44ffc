import { join } from "node:path";
import { startNode } from "@dt/cluster";
import { connect } from "@dt/mq";
import { addBroker } from "@dt/mq/broker";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { expect, it } from "vitest";
import { mountSmallDisk } from "./small-disk.ts";

const DISK_BYTES = 100e6;
const BATCHES = 70;
const VALUE = "v".repeat(10_000);

it("keeps accepting a compacted topic whose live keys take a third of the disk", async (test) => {
  const disk = mountSmallDisk("tmpfs", DISK_BYTES);
  if (disk === null) {
    test.skip("a small file system cannot be mounted here");
    return;
  }
  const [port = 0] = await freePorts(1);
  await using node = await startNode({
    clusterId: "small",
    nodeId: 1,
    members: [{ nodeId: 1, host: "127.0.0.1", port }],
    dataDir: join(disk, "data"),
    storage: { dropDelayMs: 500 },
    setup: addBroker,
  });
  await using mq = await connect(`127.0.0.1:${node.port}`, { timeoutMs: 60_000 });
  await mq.createTopic("table", { cleanup: "compact" });
  await using producer = mq.producer();
  // A batch that meets a full disk has an unknown outcome, so its retry can store it again.
  let unknown = 0;
  const send = (batch: number): Promise<string> => {
    const keys = Array.from({ length: 50 }, (_, at) => `${batch % BATCHES}-${at}`);
    const messages = keys.map((key) => ({ key, value: VALUE }));
    return producer.sendBatch("table", messages).then(
      () => "stored",
      (error: { code: string; mayHaveExecuted: boolean }) => {
        unknown += Number(error.mayHaveExecuted);
        return error.code;
      },
    );
  };
  for (let batch = 0; batch < 3 * BATCHES; batch++) {
    await until(async () => (await send(batch)) === "stored");
  }
  const [partition] = await mq.describe("table");
  expect(partition?.nextOffset).toBeGreaterThanOrEqual(3 * BATCHES * 50);
  expect(partition?.nextOffset).toBeLessThanOrEqual((3 * BATCHES + unknown) * 50);
});
