import { readFileSync, writeFileSync } from "node:fs";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { int32, openFrames, request, text } from "@dt/test-kit/kafka-frames";
import { Admin } from "@platformatic/kafka";
import kafkajs, { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { preparedCluster } from "./scratch.ts";

// Node does not detect all named exports of this CommonJS module.
const { ConfigResourceTypes } = kafkajs;

const POLL = { timeout: TIMEOUT_MS, interval: 200 };

test(
  "Kafka clients see the settings, zones and replicas of a cluster that loses a node",
  { timeout: 4 * TIMEOUT_MS },
  async () => {
    const cluster = await preparedCluster({ nodeCount: 3 });
    const [port = 0] = await freePorts(1);
    // The other nodes have no Kafka port, which must not make their replicas look offline.
    const file = cluster.nodes[0]?.configFile ?? "";
    const kafka = { listen: { port }, defaultPartitions: 3, autoCreateTopics: false };
    const config = parse(readFileSync(file, "utf8")) as object;
    writeFileSync(file, stringify({ ...config, node: { id: 1, zone: "east" }, kafka }));
    await cluster.start();
    await cluster.waitUntilServing();
    const brokers = [`127.0.0.1:${port}`];
    const admin = new Kafka({
      brokers,
      logLevel: logLevel.NOTHING,
      connectionTimeout: TIMEOUT_MS,
    }).admin();
    const other = new Admin({ clientId: "test", bootstrapBrokers: brokers });
    const frames = openFrames("127.0.0.1", port);
    onTestFinished(async () => void (await Promise.all([admin.disconnect(), other.close()])));
    onTestFinished(() => void frames.socket.destroy());
    const send = async (message: Buffer): Promise<Buffer> => {
      frames.send(message);
      return (await frames.next()) ?? Buffer.alloc(0);
    };
    /** Returns the end of a Metadata response, after the topic's name. */
    const metadataOf = async (topic: string) => {
      const bytes = await send(request(3, 1, int32(1), text(topic)));
      const at = bytes.indexOf(text(topic));
      return { errorCode: bytes.readInt16BE(at - 2), rest: bytes.toString("hex", at) };
    };

    await admin.connect();
    expect((await admin.describeGroups(["before-any-topic"])).groups).toMatchObject([
      { state: "Dead" },
    ]);
    await expect.poll(() => metadataOf("unwanted"), POLL).toMatchObject({ errorCode: 3 });
    const broker = {
      type: ConfigResourceTypes.BROKER,
      name: "1",
      configNames: ["num.partitions", "broker.rack"],
    };
    const { resources } = await admin.describeConfigs({
      resources: [broker],
      includeSynonyms: false,
    });
    expect(resources[0]?.configEntries.map(({ configValue }) => configValue)).toEqual([
      "3",
      "east",
    ]);
    expect((await send(request(3, 1, int32(0)))).includes(text("east"))).toBe(true);

    await admin.createTopics({
      topics: [{ topic: "safe" }, { topic: "single", replicationFactor: 1 }],
    });
    const partitionsOf = async (topic: string) =>
      (await other.metadata({ topics: [topic], forceUpdate: true })).topics.get(topic)
        ?.partitions ?? [];
    const health = async () =>
      (await partitionsOf("safe")).map(({ isr, replicas }) => `${isr.length}/${replicas.length}`);
    await expect.poll(health, POLL).toEqual(["3/3", "3/3", "3/3"]);
    const lost = (await partitionsOf("single")).findIndex(({ replicas }) => replicas[0] === 3);

    await cluster.nodes[2]?.kill();
    await expect.poll(health, POLL).toEqual(["2/3", "2/3", "2/3"]);
    // LEADER_NOT_AVAILABLE, the partition and no leader.
    expect((await metadataOf("single")).rest).toContain(
      `0005${int32(lost).toString("hex")}ffffffff`,
    );
    const limits = [int32(-1), int32(60_000), int32(1), int32(1000), Buffer.alloc(1)];
    const wanted = [int32(1), text("single"), int32(1), int32(lost)];
    const fetched = await send(request(1, 4, ...limits, ...wanted, Buffer.alloc(8), int32(1000)));
    expect(fetched.readInt16BE(8 + Buffer.concat(wanted).length)).toBe(6);
  },
);
