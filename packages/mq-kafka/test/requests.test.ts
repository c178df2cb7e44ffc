import { gzipSync } from "node:zlib";
import { crc32c } from "@dt/codec/internal";
import { MqClient } from "@dt/mq";
import { RaftError } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { blob, int16, int32, openFrames, request, text } from "@dt/test-kit/kafka-frames";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Apis, type ApiName } from "../src/protocol/apis.ts";
import { MessageReader } from "../src/protocol/message-reader.ts";
import { MessageWriter } from "../src/protocol/message-writer.ts";
import { startBrokers, type Brokers } from "./start-brokers.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS, hookTimeout: 3 * TIMEOUT_MS });

type Fields = Record<string, unknown>;
/** Sends a request, by default in its highest version. Resolves with null if the node closes the connection. */
type Send = (name: ApiName, body: Fields, version?: number) => Promise<Fields | null>;

const TIME_MS = 1_700_000_000_000;
const ends: (() => void | Promise<void>)[] = [];
/** With `outage`, the port reaches no leader. With `stale`, it has not learned of any topic. */
let fault: "outage" | "stale" | null = null;
let brokers: Brokers;
let send: Send;

function connect(): Send {
  const frames = openFrames("127.0.0.1", brokers.ports[0] ?? 0);
  ends.unshift(() => void frames.socket.destroy());
  let last: Promise<Buffer | null> = Promise.resolve(null);
  return async (name, body, version = Apis[name].last) => {
    const api = Apis[name];
    const isFlexible = version >= api.flexible;
    const writer = new MessageWriter(version, isFlexible);
    writer.message(api.request, body);
    frames.send(
      request(api.key, version, Buffer.alloc(Number(isFlexible)), ...(await writer.finish())),
    );
    last = last.then(() => frames.next());
    const bytes = await last;
    return (
      bytes &&
      new MessageReader(bytes, 4 + Number(isFlexible), bytes.length, version, isFlexible).message(
        api.response,
      )
    );
  };
}

/** Collects a field at every depth of a response. */
function all(value: unknown, field: string = "errorCode"): unknown[] {
  return typeof value === "object" && value !== null && !Buffer.isBuffer(value)
    ? Object.entries(value).flatMap(([key, each]) => (key === field ? [each] : all(each, field)))
    : [];
}

async function errors(response: Promise<unknown>): Promise<unknown[]> {
  expect(await response).not.toBeNull();
  return all(await response).filter((code) => code !== 0);
}

function versionsOf(name: ApiName): number[] {
  const { first, last } = Apis[name];
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

function inject(kind: typeof fault): void {
  fault = kind;
  onTestFinished(() => void (fault = null));
}

/** A batch with one record. */
function batch({
  baseMs = TIME_MS,
  maxMs = TIME_MS,
  producer = -1,
  sequence = -1,
  isPacked = false,
} = {}): Buffer {
  const record = Buffer.from([14, 0, 0, 0, 1, 2, 120, 0]);
  const bytes = Buffer.concat([Buffer.alloc(61), isPacked ? gzipSync(record) : record]);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes[16] = 2;
  bytes[22] = Number(isPacked);
  [baseMs, maxMs, producer].forEach((value, at) =>
    bytes.writeBigInt64BE(BigInt(value), 27 + 8 * at),
  );
  bytes.writeInt32BE(sequence, 53);
  bytes.writeInt32BE(1, 57);
  bytes.writeUInt32BE(crc32c(bytes, 21, bytes.length), 17);
  return bytes;
}

const part = (name: string, fields: Fields = {}): Fields => ({
  topics: [{ name, partitions: [fields], indexes: [0] }],
});
const produce = (name: string, records: Buffer, index = 0) =>
  send("produce", { acks: -1, timeoutMs: TIMEOUT_MS, ...part(name, { index, records }) });
const create = (name: string, more: Fields = {}, validateOnly = false) =>
  send("createTopics", {
    topics: [{ name, partitions: -1, replicationFactor: -1, ...more }],
    validateOnly,
  });
const commit = (groupId: string, position: Fields, member: Fields = { generationId: -1 }) =>
  send("offsetCommit", { groupId, ...member, ...part("orders", position) });
const committed = async (groupId: string) =>
  all(await send("offsetFetch", { groupId, ...part("orders") }, 1), "offset");
const configsOf = (values: Record<string, string>) =>
  Object.entries(values).map(([name, value]) => ({ name, value }));

async function join(groupId: string, version?: number): Promise<Fields> {
  const metadata = Buffer.concat([int16(0), int32(1), text("orders"), int32(-1)]);
  const member = {
    groupId,
    groupInstanceId: "pod",
    sessionTimeoutMs: 600_000,
    rebalanceTimeoutMs: 0x7fff_ffff,
  };
  const protocols = [{ name: "range", metadata }];
  return {
    groupId,
    ...(await send("joinGroup", { ...member, protocolType: "consumer", protocols }, version)),
  };
}

beforeAll(async () => {
  brokers = await startBrokers(
    1,
    (end) => void ends.unshift(end),
    (host) => ({
      ...host,
      refreshTopics: async () => fault === null,
      topics: {
        find: (name) => (fault === "stale" ? null : host.topics.find(name)),
        all: () => host.topics.all(),
        coordinators: () => host.topics.coordinators?.() ?? [],
      },
      channel: {
        call: (...call) =>
          fault === "outage"
            ? Promise.reject(new RaftError({ code: "DT_RAFT_NOT_READY" }))
            : host.channel.call(...call),
      },
    }),
  );
  send = connect();
  await create("orders");
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

test.each<[ApiName, number, Fields]>([
  ["fetch", 6, part("orders")],
  ["listOffsets", 6, part("orders")],
  ["deleteRecords", 7, part("orders")],
  ["metadata", 5, part("unheard-of")],
  ["offsetCommit", 16, part("orders")],
  ["offsetFetch", 16, { ...part("orders"), groups: [{ groupId: "g", ...part("orders") }] }],
  ["offsetDelete", 16, {}],
  ["joinGroup", 16, {}],
  ["syncGroup", 16, {}],
  ["heartbeat", 16, {}],
  ["leaveGroup", 16, { members: [{ memberId: "m" }] }],
  ["describeGroups", 16, { groups: ["g"] }],
  ["deleteGroups", 16, { groups: ["g"] }],
  ["listGroups", 15, {}],
])(
  "every version of %s reports an outage with the retriable error %i",
  async (name, code, body) => {
    inject("outage");
    for (const version of versionsOf(name)) {
      expect([version, await errors(send(name, { groupId: "g", ...body }, version))]).toEqual([
        version,
        [code],
      ]);
    }
  },
);

test("a node with outdated topics does not report a committed offset as absent", async () => {
  await commit("stale", { offset: 4 });
  inject("stale");
  expect(await errors(send("offsetFetch", { groupId: "stale", ...part("orders") }, 1))).toEqual([
    16,
  ]);
  expect(await errors(commit("stale", { offset: 5 }))).toEqual([16]);
});

test.each<[ApiName, number, Fields]>([
  ["produce", 21, { acks: 2, ...part("orders", { records: batch() }) }],
  ["produce", 35, { acks: -1, transactionalId: "t", ...part("orders", { records: batch() }) }],
  ["findCoordinator", 35, { keyType: 1, keys: ["t"] }],
  ["findCoordinator", 42, { keyType: 2, keys: ["t"] }],
  ["fetch", 70, { sessionId: 1, sessionEpoch: 1 }],
  ["listOffsets", 35, part("orders", { timestamp: -3 })],
  ["deleteRecords", 1, part("orders", { offset: 2 ** 60 })],
  ["offsetCommit", 12, { groupId: "g", ...part("orders", { metadata: "x".repeat(4097) }) }],
  ["createPartitions", 37, { topics: [{ name: "orders", count: 10_001 }], validateOnly: true }],
  ["describeCluster", 114, { endpointType: 2 }],
])("%s reports the permanent error %i", async (name, code, body) => {
  expect(await errors(send(name, body))).toEqual([code]);
});

test("a failed batch with acks=0 closes its connection", async () => {
  expect(await connect()("produce", part("unheard-of", { records: batch() }))).toBeNull();
});

test("corrects the timestamps in a batch's header", async () => {
  await create("times");
  const headers = [
    { maxMs: -1 },
    { maxMs: -1, isPacked: true },
    { maxMs: TIME_MS + 99 },
    { baseMs: -1, maxMs: -1 },
  ];
  for (const [at, header] of headers.entries()) {
    expect(await errors(produce("times", batch({ baseMs: TIME_MS + at, ...header })))).toEqual([]);
    expect(
      all(await send("listOffsets", part("times", { timestamp: TIME_MS + at })), "offset"),
    ).toEqual([at]);
  }
});

test("stores the pipelined batches of a forgotten producer once and in order", async () => {
  await create("forgotten");
  const sent = [7, 8, 9, 8].map((sequence) =>
    produce("forgotten", batch({ producer: 1, sequence })),
  );
  expect(all(await Promise.all(sent), "baseOffset")).toEqual([0, 1, 2, 1]);
  expect(await errors(produce("forgotten", batch({ producer: 1, sequence: 11 })))).toEqual([45]);
});

test("a batch does not overtake the failed first batch of its producer", async () => {
  const sendBatch = (sequence: number) => errors(produce("late", batch({ producer: 2, sequence })));
  expect(await sendBatch(0)).toEqual([3]);
  await create("late");
  expect([await sendBatch(1), await sendBatch(0), await sendBatch(1)]).toEqual([[59], [], []]);
});

test("a batch does not overtake a failure that its connection had no room to record", async () => {
  const own = connect();
  const sendBatches = (name: string, producers: number[], sequence: number) => {
    const partitions = producers.map((producer) => ({ records: batch({ producer, sequence }) }));
    return errors(own("produce", { acks: -1, topics: [{ name, partitions }] }));
  };
  const producers = Array.from({ length: 1025 }, (_, at) => at);
  expect(await sendBatches("crowded", producers, 0)).toHaveLength(producers.length);
  await create("crowded");
  expect(await sendBatches("crowded", [0], 0)).toEqual([]);
  expect(await sendBatches("crowded", [1024], 1)).toEqual([59]);
  expect(await sendBatches("crowded", [1024], 0)).toEqual([]);
});

test("a batch does not overtake a large request that closes the connection", async () => {
  await create("closing");
  const frameOf = (count: number): Buffer => {
    const partitions = Array.from({ length: count }, () => [int32(0), blob(batch())]).flat();
    const head = [int16(-1), int16(-1), int32(TIMEOUT_MS), int32(1), text("closing"), int32(count)];
    return request(Apis.produce.key, 3, ...head, ...partitions);
  };
  const frames = openFrames("127.0.0.1", brokers.ports[0] ?? 0);
  frames.socket.write(Buffer.concat([blob(frameOf(1100).subarray(0, -1)), blob(frameOf(1))]));
  expect(await frames.next()).toBeNull();
  expect(all(await produce("closing", batch()), "baseOffset")).toEqual([0]);
});

test("a fetch honors both size limits, and a backlog does not starve other partitions", async () => {
  await create("wide", { partitions: 3 });
  const size = batch().length;
  for (const index of [0, 1, 2]) {
    await produce("wide", Buffer.concat(Array.from({ length: 20 }, () => batch())), index);
  }
  const counts = async (each: number, maxBytes: number): Promise<number[]> => {
    const partitions = [0, 1, 2].map((index) => ({ index, fetchOffset: 1, maxBytes: each }));
    const response = await send("fetch", { maxBytes, topics: [{ name: "wide", partitions }] });
    return all(response, "records").map((records) => (records as Buffer).length / size);
  };
  expect(await counts(2 * size, 1 << 20)).toEqual([2, 2, 2]);
  expect(await counts(1, 1 << 20)).toEqual([1, 1, 1]);
  expect(await counts(1 << 20, 1)).toEqual([1, 0, 0]);
});

test.each<[number, Fields]>([
  [17, { name: ".." }],
  [36, { name: "orders" }],
  [37, { partitions: 10_001 }],
  [38, { replicationFactor: 2 }],
  [38, { replicationFactor: 0 }],
])("creation and its validation both report error %i for %j", async (code, topic) => {
  expect([await errors(create("bad", topic, true)), await errors(create("bad", topic))]).toEqual([
    [code],
    [code],
  ]);
});

test.each([
  ["retention.msec", "1"],
  ["toString", "1"],
  ["retention.ms", "a week"],
  ["segment.ms", "soon"],
  ["cleanup.policy", "shred"],
  ["max.message.bytes", "10485760"],
  ["min.insync.replicas", "2"],
  ["message.timestamp.type", "LogAppendTime"],
])("every request that sets configs rejects %s=%s", async (name, value) => {
  const configs = [{ name, value }];
  for (const validateOnly of [true, false]) {
    const change = {
      resources: [{ resourceType: 2, resourceName: "orders", configs }],
      validateOnly,
    };
    const responses = await Promise.all([
      create("bad", { configs }, validateOnly),
      send("alterConfigs", change),
      send("incrementalAlterConfigs", change),
    ]);
    expect(all(responses)).toEqual([40, 40, 40]);
    expect(all(responses, "errorMessage")[0]).toContain(name);
  }
});

test("creation, description and changes agree on a topic's configs", async () => {
  const resource = { resourceType: 2, resourceName: "tuned" };
  const valuesOf = (response: unknown): Record<string, string> =>
    Object.fromEntries(
      (all(response, "configs")[0] as Fields[]).map(({ name, value }) => [name, value]),
    );
  const described = async () => valuesOf(await send("describeConfigs", { resources: [resource] }));
  const alter = async (name: ApiName, configs: readonly Fields[]) => {
    expect(await errors(send(name, { resources: [{ ...resource, configs }] }))).toEqual([]);
    return described();
  };
  const configs = configsOf({
    "retention.ms": "9223372036854775807",
    "retention.bytes": "1",
    "segment.bytes": "52428800",
  });
  const created = valuesOf(await create("tuned", { configs }));
  expect(created).toMatchObject({ "retention.ms": "-1", "retention.bytes": "1048576" });
  expect(await described()).toEqual(created);
  expect(await alter("alterConfigs", configsOf(created))).toEqual(created);
  expect(await alter("incrementalAlterConfigs", [])).toEqual(created);
  const deletion = { name: "retention.bytes", operation: 1 };
  expect(await alter("incrementalAlterConfigs", [deletion])).toEqual({
    ...created,
    "retention.bytes": "-1",
  });
  expect(await alter("alterConfigs", [])).toEqual(valuesOf(await create("untuned", {}, true)));
});

test("maps the configs of compacted topics", async () => {
  const configs = configsOf({
    "cleanup.policy": "compact",
    "delete.retention.ms": "5000",
    "min.compaction.lag.ms": "60000",
    "min.cleanable.dirty.ratio": "0.01",
    "message.timestamp.type": "CreateTime",
  });
  const stored = async () => (await brokers.topics.get("changelog")).entry.options;
  await create("changelog", { configs });
  expect(await stored()).toEqual({
    cleanup: "compact",
    tombstoneRetentionMs: 5000,
    minCompactionLagMs: 60_000,
  });
  expect(await errors(send("deleteRecords", part("changelog")))).toEqual([44]);
  for (const [operation, cleanup] of [
    [2, "compact,delete"],
    [3, "compact"],
  ]) {
    const change = { name: "cleanup.policy", value: "delete", operation };
    await send("incrementalAlterConfigs", {
      resources: [{ resourceType: 2, resourceName: "changelog", configs: [change] }],
    });
    expect(await stored()).toMatchObject({ cleanup });
  }
});

test("a topic's ID finds and deletes it, but not its successor", async () => {
  const [topicId] = all(await create("named"), "topicId");
  const topics = [{ topicId }];
  expect(await send("metadata", { topics })).toMatchObject({
    topics: [{ name: "named", topicId }],
  });
  expect(await errors(send("deleteTopics", { topics }))).toEqual([]);
  expect(await errors(create("named"))).toEqual([]);
  expect(await errors(send("metadata", { topics }))).toEqual([100]);
  expect(await errors(send("deleteTopics", { topics }))).toEqual([100]);
});

test("describes the cluster and the size of local replicas", async () => {
  expect(await send("describeCluster", {}, 0)).toMatchObject({
    clusterId: "test",
    brokers: [{ port: brokers.ports[0] }],
  });
  await create("sized");
  await produce("sized", batch());
  const response = await send("describeLogDirs", {
    topics: [{ name: "sized", partitions: [0, 1] }],
  });
  expect(all(response, "size")).toEqual([batch().length]);
  expect(all(response, "usableBytes")[0]).toBeGreaterThan(0);
});

test("deletes offsets unless a member subscribes to their topic", async () => {
  const groupId = "deleting";
  const remove = () =>
    errors(send("offsetDelete", { groupId, topics: [{ name: "orders", partitions: [0] }] }));
  expect(await remove()).toEqual([69]);
  await commit(groupId, { offset: 3, metadata: "x".repeat(4096) });
  expect(all(await send("describeGroups", { groups: [groupId] }), "state")).toEqual(["Empty"]);
  const member = await join(groupId);
  expect([await remove(), await committed(groupId)]).toEqual([[86], [3]]);
  await send("leaveGroup", { groupId, members: [member] });
  expect([await remove(), await committed(groupId)]).toEqual([[], [-1]]);
});

test("a group that waits for its first assignment is rebalancing", async () => {
  const member = await join("young");
  expect(all(await send("describeGroups", { groups: ["young"] }), "state")).toEqual([
    "CompletingRebalance",
  ]);
  expect(await errors(commit("young", {}, member))).toEqual([27]);
  expect(await errors(commit("young", {}, { ...member, memberId: "other" }))).toEqual([25]);
});

test("a restarted static leader keeps its generation and assignment, and fences its predecessor", async () => {
  const first = await join("static");
  const { generationId, memberId } = first;
  const assignment = Buffer.from("all");
  await send("syncGroup", { ...first, assignments: [{ memberId, assignment }] });
  expect(await join("static", 5)).toMatchObject({ generationId, leader: memberId, members: [] });
  const last = await join("static");
  expect(last).toMatchObject({ generationId, leader: last["memberId"], skipAssignment: true });
  expect(await send("syncGroup", last)).toMatchObject({ errorCode: 0, assignment });
  expect([
    await errors(commit("static", {}, last)),
    await errors(commit("static", {}, first)),
  ]).toEqual([[], [82]]);
});

test("advertises and rejects the new group protocol, so that its clients fail or fall back", async () => {
  expect(all(await send("apiVersions", {}, 0), "apiKey")).toContain(68);
  expect(await send("consumerGroupHeartbeat", { groupId: "g", memberId: "m" })).toMatchObject({
    errorCode: 35,
    errorMessage: expect.stringContaining("group.protocol=classic") as unknown,
  });
});

test("describes the members of a native group", async () => {
  const consumer = new MqClient(brokers.raft).group("native", "orders");
  const running = consumer.run(() => {});
  const response = await until("the member", async () => {
    const found = await send("describeGroups", { groups: ["native"] });
    return all(found, "state")[0] === "Stable" ? found : null;
  });
  await consumer.close();
  await running;
  expect(all(response, "assignment")).toEqual([
    Buffer.concat([int16(0), int32(1), text("orders"), int32(1), int32(0), int32(0)]),
  ]);
});

test.each(["__consumer_offsets", "__transaction_state"])(
  "asking for %s creates no topic",
  async (name) => {
    const asking = { topics: [{ name }], allowAutoTopicCreation: true };
    await expect.poll(() => errors(send("metadata", asking, 8))).toEqual([3]);
  },
);
