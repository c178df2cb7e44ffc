import { spawnSync } from "node:child_process";
import { closeSync, globSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { needsPrograms, TIMEOUT_MS, until } from "@dt/test-kit";
import { int32, openFrames, request, text } from "@dt/test-kit/kafka-frames";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test, vi } from "vitest";
import { QUICK } from "./e2e/scratch.ts";
import { ask, startNodes } from "./monitored-nodes.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

const host = "127.0.0.1";
const COUNT = 20;
const CORRUPT = 9;
const textOf = (n: number): string => `<message ${n}>`.padEnd(20_000, ".");
const offsets = (from: number, end = COUNT): number[] =>
  Array.from({ length: end - from }, (_, at) => from + at);

/** The topic `t` has 20 messages, none of which stays in memory. */
async function start(size: number, kind: "plain" | "compacted" | "prioritized" = "plain") {
  const directory = scratchDirectory();
  const ports = await freePorts(size);
  const sections = {
    raft: { ...QUICK.raft, tailBytes: 1 },
    endpointsOf: (id: number) => ({ kafka: { listen: { host, port: ports[id - 1] } } }),
  };
  const nodes = await startNodes(size, size, sections, directory);
  const mq = await connect(
    nodes.map(({ port }) => ({ host, port })),
    { timeoutMs: TIMEOUT_MS },
  );
  onTestFinished(() => mq.close());
  const topics = new TopicAdmin(mq.raft, { timeoutMs: TIMEOUT_MS });
  const options = kind === "compacted" ? ({ cleanup: "compact" } as const) : {};
  const [groupId = 0] = (await topics.create({ name: "t", options })).groups;
  await topics.create({ name: "intact" });
  const producer = mq.producer();
  for (const n of offsets(0)) {
    await (kind === "prioritized"
      ? mq.topic<string>("t").queue("q").send(textOf(n), { priority: "high" })
      : producer.send("t", { key: String(n), value: textOf(n) }));
  }
  if (kind === "compacted") {
    await topics.compact("t");
  }
  const record = () => {
    const seen = { offsets: [] as number[], errors: "", others: 0 };
    const onError = (error: unknown): void => void (seen.errors += `${String(error)}\n`);
    const onMessage = ({ topic, offset }: { topic: string; offset: number }): void =>
      void (topic === "t" ? seen.offsets.push(offset) : seen.others++);
    return { seen, onError, onMessage };
  };
  return {
    mq,
    producer,
    /** Flips a bit in the leader's newest copy of a message. */
    corrupt: async () => {
      const { leaderId } = await new RaftAdmin(mq.raft, groupId).status();
      const file = await until(() =>
        globSync(join(directory, `data-${leaderId}/${groupId}/log/*.log`))
          .toSorted()
          .findLast((each) => readFileSync(each).includes(textOf(CORRUPT))),
      );
      const fd = openSync(file, "r+");
      writeSync(fd, "=", readFileSync(file).lastIndexOf(textOf(CORRUPT)));
      closeSync(fd);
    },
    /** Runs the trim that a reader's error names, and returns its offset. */
    acceptLoss: async (seen: { errors: string }) => {
      const named = /offsets \d+ and \d+; no replica is complete.*--before (\d+)/u;
      await expect.poll(() => seen.errors).toMatch(named);
      return topics.trim("t", 0, Number(named.exec(seen.errors)![1]));
    },
    metric: async (name: string) => {
      const { body } = await ask(nodes[0]!.httpPort, "/metrics");
      return Number(new RegExp(`^${name} (.+)$`, "mu").exec(body)?.[1]);
    },
    worker: () => {
      const { seen, onError, onMessage } = record();
      const worker = mq.worker("q", ["t", "intact"], { onError });
      worker.run(onMessage, { concurrency: 64 }).catch(onError);
      onTestFinished(() => worker.close());
      return seen;
    },
    group: () => {
      const { seen, onError, onMessage } = record();
      const group = mq.group("g", ["t", "intact"], { from: "earliest", onError, onSkipped() {} });
      group.run(onMessage).catch(onError);
      onTestFinished(() => group.close());
      return seen;
    },
    /** One Kafka fetch of version 4 for the corrupt message and the other topic. kafkajs discards a response with any error. */
    fetchBoth: async () => {
      const frames = openFrames(host, ports[0]!);
      const topic = (name: string, offset: number) => [
        text(name),
        ...[1, 0, 0, offset, 1 << 20].map((n) => int32(n)),
      ];
      const limits = [-1, 0, 1, 1 << 20].map((n) => int32(n));
      frames.send(
        request(
          1,
          4,
          ...limits,
          Buffer.of(0),
          int32(2),
          ...topic("t", CORRUPT),
          ...topic("intact", 0),
        ),
      );
      return String(await frames.next().finally(() => frames.socket.destroy()));
    },
    kafka: async () => {
      const { seen, onError, onMessage } = record();
      const consumer = new Kafka({
        brokers: ports.map((port) => `${host}:${port}`),
        logLevel: logLevel.ERROR,
        logCreator: () => (entry) => onError(entry.log["error"]),
        connectionTimeout: TIMEOUT_MS,
        retry: { retries: 200, maxRetryTime: 300 },
      }).consumer({ groupId: "k", maxWaitTimeInMs: 200 });
      onTestFinished(() => consumer.disconnect());
      await consumer.subscribe({ topics: ["t", "intact"], fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ topic, message }) =>
          onMessage({ topic, offset: Number(message.offset) }),
      });
      return seen;
    },
  };
}

test.each(["worker", "group", "kafka"] as const)(
  "a reader gets every message if another replica is intact: %s",
  async (reader) => {
    const cluster = await start(2);
    await cluster.corrupt();
    const seen = await cluster[reader]();
    await expect.poll(() => new Set(seen.offsets)).toEqual(new Set(offsets(0)));
  },
);

test("readers reach a gap, report it, and continue after the trim, as the metrics show", async () => {
  const startMs = Date.now();
  const { acceptLoss, corrupt, group, kafka, metric, mq, producer, worker } = await start(1);
  expect(await metric("dt_raft_incomplete_replicas")).toBe(0);
  await corrupt();
  const readers = [worker(), group(), await kafka()] as const;
  const [ofWorker, ofGroup, ofKafka] = readers;
  const all = () => readers.map((seen) => seen.offsets);
  await expect.poll(all).toEqual(readers.map(() => offsets(0, CORRUPT)));
  await expect.poll(() => mq.topic("t").queue("q").status()).toMatchObject({ running: 0 });
  await expect.poll(() => ofWorker.errors).toContain("offsets 8 and 11");
  await expect.poll(() => ofKafka.errors).toMatch(/disk error/iu);
  await producer.send("intact", "other");
  await expect.poll(() => [ofWorker.others, ofGroup.others]).toEqual([1, 1]);
  expect(await metric("dt_raft_incomplete_replicas")).toBe(1);
  await acceptLoss(ofGroup);
  await expect.poll(all).toEqual(readers.map(() => [...offsets(0, CORRUPT), ...offsets(12)]));
  await new TopicAdmin(mq.raft).trim("t", 0, COUNT);
  await expect.poll(() => metric("dt_raft_incomplete_replicas")).toBe(0);
  const scrubbed = () => metric("dt_cluster_last_scrub_timestamp_seconds");
  await expect.poll(scrubbed, { interval: 500 }).toBeGreaterThan(startMs / 1000);
  expect(await scrubbed()).toBeLessThanOrEqual(Date.now() / 1000);
});

test("a gap does not fail the other partitions of a Kafka fetch", async () => {
  const { corrupt, fetchBoth, producer } = await start(1);
  await producer.send("intact", "other");
  await corrupt();
  await expect.poll(fetchBoth).toContain("other");
});

test.each([
  ["compacted", "group"],
  ["prioritized", "worker"],
] as const)("the trim that an error names ends a gap in %s messages", async (kind, reader) => {
  const cluster = await start(1, kind);
  await cluster.producer.send("t", { key: "last", value: "last" });
  await cluster.corrupt();
  const seen = cluster[reader]();
  const first = await cluster.acceptLoss(seen);
  // The compacted messages are one log entry.
  expect(seen.errors).toContain(kind === "compacted" ? "offsets 0 and 19" : "offsets 8 and 11");
  await expect.poll(() => seen.offsets).toEqual(offsets(first, COUNT + 1));
});

test("the trim drops a job in the gap that waits for a retry", async () => {
  const { acceptLoss, corrupt, mq, worker } = await start(1);
  const queue = mq.topic("t").queue("q");
  const failing = mq.worker("q", "t", { retryMs: 3_600_000, maxRetryMs: 3_600_000, onError() {} });
  await failing.run(({ offset }) => {
    if (offset === CORRUPT) {
      void failing.close();
      throw new Error("failed");
    }
  });
  await queue.runNow({ partition: 0, offset: CORRUPT });
  await corrupt();
  const seen = worker();
  await acceptLoss(seen);
  await expect.poll(() => seen.offsets).toEqual(offsets(12));
  await expect.poll(() => queue.status()).toMatchObject({ running: 0, waiting: 0, retrying: 0 });
});

test(
  "alerts fire for a lasting gap, and after a week without a scrub",
  needsPrograms("promtool"),
  () => {
    const cwd = scratchDirectory();
    const page = new URL("../../../../docs/operations/monitoring.md", import.meta.url);
    writeFileSync(
      join(cwd, "rules"),
      /```yaml\n(groups:.*?)```/su.exec(readFileSync(page, "utf8"))![1]!,
    );
    /** `series` has the values by metric and instance, and `firing` has the instances by time. */
    const check = (
      alertname: string,
      interval: string,
      series: Record<string, Record<string, string>>,
      firing: Record<string, string[]>,
    ) => {
      const input_series = Object.entries(series).flatMap(([name, instances]) =>
        Object.entries(instances).map(([id, values]) => ({
          series: `${name}{instance="${id}"}`,
          values,
        })),
      );
      const alert_rule_test = Object.entries(firing).map(([eval_time, instances]) => ({
        alertname,
        eval_time,
        exp_alerts: instances.map((instance) => ({ exp_labels: { instance } })),
      }));
      const tests = [{ interval, input_series, alert_rule_test }];
      writeFileSync(
        join(cwd, "test"),
        JSON.stringify({ rule_files: ["rules"], evaluation_interval: interval, tests }),
      );
      const { stdout, stderr } = spawnSync("promtool", ["test", "rules", "test"], {
        cwd,
        encoding: "utf8",
      });
      return stdout + stderr;
    };
    const gaps = { dt_raft_incomplete_replicas: { lost: "1x11 0", repaired: "1x5 0x6" } };
    expect(
      check("ReplicaIncomplete", "1m", gaps, { "9m": [], "11m": ["lost"], "12m": [] }),
    ).toContain("SUCCESS");
    const scrubs = {
      dt_cluster_last_scrub_timestamp_seconds: {
        never: "0x9",
        once: "0 86400x8",
        daily: "0+86400x9",
        restarted: "0+86400x4 0x4",
        added: "_x5 0x4",
      },
    };
    expect(
      check("ScrubTooOld", "1d", scrubs, { "7d": [], "8d": ["never"], "9d": ["never", "once"] }),
    ).toContain("SUCCESS");
  },
);
