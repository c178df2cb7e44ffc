import { globSync, readdirSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { diskUsage } from "@dt/cluster/internal";
import { KvClient } from "@dt/kv";
import { expect, it } from "vitest";
import { ConsumerGroups } from "../src/index.ts";
import { TopicAdmin } from "../src/topic/topic-admin.ts";
import { DAY_MS, startAgingNode } from "./aging-node.kit.ts";

const MIB = 1 << 20;
const STEP_DAYS = 3;

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void;

async function measure(
  dataDir: string,
): Promise<Record<"files" | "disk" | "heap" | "buffers", number>> {
  for (let round = 0; round < 2; round++) {
    collect();
    await nextTurn();
  }
  const { heapUsed: heap, arrayBuffers: buffers } = process.memoryUsage();
  const files = globSync("**", { cwd: dataDir }).length;
  // The shared journal has a fixed size, and starts whenever two groups first write together.
  const groups = readdirSync(dataDir).filter((name) => /^\d/u.test(name));
  const sizes = await Promise.all(groups.map((name) => diskUsage(`${dataDir}/${name}`)));
  return { files, disk: sizes.reduce((sum, bytes) => sum + bytes), heap, buffers };
}

it(
  "levels off in files, disk bytes and memory during a year of use",
  { timeout: 600_000 },
  async () => {
    // The limits on logs and histories are small, so that this load reaches them within weeks.
    const aging = await startAgingNode({ snapshotTailEntries: 10 });
    const { mq, dataDir, node } = aging;
    const kv = new KvClient(mq.raft, { groupId: 1 });
    const admin = new TopicAdmin(mq.raft);
    const groups = new ConsumerGroups(mq.raft);
    await mq.createTopic("quiet");
    await mq.createTopic("jobs");
    await mq.createTopic("forever", { retentionMs: null });
    const queue = mq.topic("jobs").queue<string>("q");
    await queue.configure({ keepFinishedMs: 7 * DAY_MS });
    const worker = queue.worker();
    const working = worker.run(() => "result".repeat(100));

    const importOnce = async (name: string): Promise<void> => {
      await admin.create({ name });
      await mq
        .topic(name)
        .sendBatch(Array.from({ length: 300 }, () => ({ value: "x".repeat(1000) })));
      await groups.seek("loader", name, "latest");
      await admin.delete(name);
    };
    const quietStart = async (): Promise<number | undefined> => {
      await aging.pass(0);
      return (await mq.describe("quiet"))[0]?.startOffset;
    };
    const live = async (day: number): Promise<void> => {
      await mq.topic("quiet").send(`day ${day}.`);
      await mq.topic("forever").send(day);
      await queue.result(await queue.send(day, { id: `job-${day}`, keepResult: true }));
      await kv.compact(await kv.put(`status/${day % 10}`, "s".repeat(1000 + day)));
      if (day % 6 === 0) {
        await importOnce(`import-${day}`);
      }
      // The snapshot schedule follows the monotonic clock. A deleted topic's group may have stopped.
      await Promise.allSettled(node.raft.groups().map((group) => group.takeSnapshot()));
      await aging.pass(STEP_DAYS * DAY_MS);
      await expect.poll(quietStart, { interval: 20 }).toBe(Math.max(0, day / STEP_DAYS - 1));
    };

    let half = await measure(dataDir);
    for (let day = 0; day <= 366; day += STEP_DAYS) {
      await live(day);
      if (day % 30 === 0) {
        await expect.poll(() => aging.stores("quiet", `day ${day - 12}.`)).toBe(false);
      }
      half = day === 186 ? await measure(dataDir) : half;
    }
    const growth = (name: keyof typeof half) =>
      expect.poll(async () => (await measure(dataDir))[name] - half[name], { interval: 500 });
    await aging.pass(0);
    await growth("files").toBeLessThan(30);
    await growth("disk").toBeLessThan(MIB / 2);
    await growth("heap").toBeLessThan(4 * MIB);
    await growth("buffers").toBeLessThan(2 * MIB);
    await expect.poll(() => groups.describe("loader")).toMatchObject({ partitions: [] });
    expect(await mq.describe("forever")).toMatchObject([{ startOffset: 0, nextOffset: 123 }]);
    await worker.close();
    await working;
  },
);
