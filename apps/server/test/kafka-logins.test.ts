import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { ConsumerGroups } from "@dt/mq";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { int16, int32, openFrames, request, text, type Frames } from "@dt/test-kit/kafka-frames";
import { Producer, SASLMechanisms, stringSerializers } from "@platformatic/kafka";
import { Kafka, logLevel, type SASLOptions } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { AtEnd } from "./monitored-nodes.ts";
import { startSecured, type SecuredNode } from "./secured-node.ts";

const run = promisify(execFile);
const DENIED = /not authorized|authorization failed/iu;

/** Tells the node's rejection from a closed connection. kafkajs wraps both in its own errors. */
function outcomeOf({ message }: Error): string {
  return message.includes("Authentication failed") ? "rejected" : "disconnected";
}

describe.each([
  ["over TLS", true],
  ["over loopback", false],
])("%s", (_name, hasTls) => {
  const ends: (() => void | Promise<void>)[] = [];
  const atEnd: AtEnd = (end) => void ends.unshift(end);
  let node: SecuredNode;

  beforeAll(async () => {
    node = await startSecured("kafka", hasTls, atEnd);
    const admin = clientOf("root").admin();
    await admin.connect();
    atEnd(() => admin.disconnect());
    // A new cluster can create groups shortly after it starts.
    for (const topic of ["orders", "ledger"]) {
      await until(topic, () =>
        admin.createTopics({ topics: [{ topic }] }).then(
          () => true,
          () => null,
        ),
      );
    }
    await node.acl.grant("dev", "write", "orders", "topics");
    await node.acl.assign("scram:alice", ["dev"]);
  });

  afterAll(async () => {
    for (const end of ends) {
      await end();
    }
  });

  function clientOf(
    user: string,
    password: string = user,
    mechanism: "plain" | "scram-sha-256" = "scram-sha-256",
    retries: number = 2,
  ): Kafka {
    return new Kafka({
      clientId: "test",
      brokers: [`${node.host}:${node.port}`],
      logLevel: logLevel.NOTHING,
      ...(hasTls ? { ssl: { ca: node.ca } } : {}),
      sasl: { mechanism, username: user, password } as SASLOptions,
      connectionTimeout: TIMEOUT_MS,
      authenticationTimeout: TIMEOUT_MS,
      retry: { retries, initialRetryTime: 50 },
    });
  }

  test.each(["plain", "scram-sha-256"] as const)("kafkajs logs in with %s", async (mechanism) => {
    const producer = clientOf("alice", "alice", mechanism).producer();
    atEnd(() => producer.disconnect());
    await producer.connect();
    const send = (topic: string): Promise<unknown> =>
      producer.send({ topic, messages: [{ value: mechanism }] });
    await send("orders");
    await expect(send("ledger")).rejects.toThrow(DENIED);
    await expect(send("new")).rejects.toThrow(DENIED);
    const wrong = clientOf("node", "x", mechanism).producer();
    await expect(wrong.connect()).rejects.toMatchObject({ name: "KafkaJSSASLAuthenticationError" });
    await expect(clientOf("nobody", "x", mechanism).admin().connect()).rejects.toThrow("SASL");
  });

  test("a revoked permission takes effect immediately, also for readers", async () => {
    const admin = clientOf("bob").admin();
    atEnd(() => admin.disconnect());
    await admin.connect();
    const offsets = (): Promise<unknown> => admin.fetchTopicOffsets("orders");
    await expect(offsets()).rejects.toThrow(DENIED);
    await node.acl.assign("scram:bob", ["dev"]);
    await expect(offsets()).resolves.toHaveLength(1);
    await node.acl.assign("scram:bob", [], ["dev"]);
    await expect(offsets()).rejects.toThrow(DENIED);
    await expect(admin.createTopics({ topics: [{ topic: "mine" }] })).rejects.toThrow(
      "Topic creation errors",
    );
    await expect(admin.deleteTopics({ topics: ["orders"] })).rejects.toThrow(DENIED);
    expect(await admin.listTopics()).toEqual([]);
  });

  test("deleting messages requires more than write permission", async () => {
    const admin = clientOf("alice").admin();
    atEnd(() => admin.disconnect());
    await admin.connect();
    // Load the topic's metadata into the client.
    await admin.fetchTopicOffsets("orders");
    const partitions = [{ partition: 0, offset: "-1" }];
    const trim = (): Promise<void> => admin.deleteTopicRecords({ topic: "orders", partitions });
    await expect(trim()).rejects.toMatchObject({
      cause: { partitions: [{ error: { type: "TOPIC_AUTHORIZATION_FAILED" } }] },
    });
    await node.acl.grant("keeper", "admin", "orders", "topics");
    await node.acl.assign("scram:alice", ["keeper"]);
    await trim();
    await node.acl.assign("scram:alice", [], ["keeper"]);
  });

  test("a consumer group requires read permission on its topics", async () => {
    const [root, alice] = [clientOf("root").admin(), clientOf("alice").admin()];
    for (const admin of [root, alice]) {
      atEnd(() => admin.disconnect());
      await admin.connect();
    }
    const groups = new ConsumerGroups(node.connect("root"));
    await groups.seek("books", "ledger", "earliest");
    await groups.seek("sales", "orders", "earliest");
    expect(await alice.fetchOffsets({ groupId: "sales", topics: ["orders"] })).toHaveLength(1);
    const partitions = [{ partition: 0, offset: "0" }];
    for (const call of [
      () => alice.setOffsets({ groupId: "books", topic: "orders", partitions }),
      () => alice.fetchOffsets({ groupId: "books", topics: ["ledger"] }),
      () => alice.describeGroups(["books"]),
    ]) {
      await expect(call()).rejects.toThrow(DENIED);
    }
    // As in Kafka, a request for all offsets omits the forbidden topics.
    expect(await alice.fetchOffsets({ groupId: "books" })).toEqual([]);
    await expect(alice.deleteGroups(["books"])).rejects.toMatchObject({
      groups: [{ groupId: "books", errorCode: 29 }],
    });
    const namesFor = async (admin: typeof root): Promise<string[]> =>
      (await admin.listGroups()).groups.map(({ groupId }) => groupId).toSorted();
    expect(await namesFor(alice)).toEqual(["sales"]);
    expect(await namesFor(root)).toEqual(["books", "sales"]);

    const frames = openFrames(node.host, node.port, node.ca);
    atEnd(() => void frames.socket.destroy());
    for (const login of [request(17, 0, text("PLAIN")), Buffer.from("\0alice\0alice")]) {
      frames.send(login);
      await frames.next();
    }
    const zero = [int32(1), int32(0), Buffer.alloc(8), int16(-1)];
    const topics = [int32(2), text("orders"), ...zero, text("ledger"), ...zero];
    frames.send(request(8, 2, text("sales"), int32(-1), text(""), Buffer.alloc(8), ...topics));
    const responded = (topic: string, code: number): Buffer[] => {
      return [text(topic), int32(1), int32(0), int16(code)];
    };
    expect(await frames.next()).toEqual(
      Buffer.concat([int32(7), int32(2), ...responded("orders", 0), ...responded("ledger", 29)]),
    );

    for (const [groupId, topic] of [
      ["books", "orders"],
      ["new", "ledger"],
    ] as const) {
      const consumer = clientOf("alice").consumer({ groupId, maxWaitTimeInMs: 100 });
      atEnd(() => consumer.disconnect());
      const crash = new Promise<Error>((resolve) => {
        consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error));
      });
      await consumer.connect();
      await consumer.subscribe({ topic });
      await consumer.run({ eachMessage: async () => {} });
      expect((await crash).message).toMatch(DENIED);
    }
  });

  test("@platformatic/kafka logs in", async () => {
    const producerOf = (
      user: string,
      password: string,
    ): Producer<string, string, string, string> => {
      const producer = new Producer({
        clientId: "test",
        bootstrapBrokers: [`${node.host}:${node.port}`],
        serializers: stringSerializers,
        retries: 0,
        connectTimeout: TIMEOUT_MS,
        ...(hasTls ? { tls: { ca: node.ca } } : {}),
        sasl: { mechanism: SASLMechanisms.SCRAM_SHA_256, username: user, password },
      });
      atEnd(() => producer.close(true));
      return producer;
    };
    const send = (producer: ReturnType<typeof producerOf>, topic: string): Promise<unknown> =>
      producer.send({ messages: [{ topic, key: "a", value: "1" }] });
    const alice = producerOf("alice", "alice");
    await send(alice, "orders");
    await expect(send(alice, "ledger")).rejects.toBeInstanceOf(Error);
    await expect(send(producerOf("node", "x"), "orders")).rejects.toBeInstanceOf(Error);
  });

  test("kcat logs in", async (context) => {
    const isThere = await run("kcat", ["-V"]).then(
      () => true,
      () => false,
    );
    if (!isThere) {
      context.skip("needs kcat");
    }
    const kcat = async (
      mechanism: string,
      user: string,
      topic: string,
      args: readonly string[],
    ): Promise<string> => {
      const settings = {
        "security.protocol": hasTls ? "SASL_SSL" : "SASL_PLAINTEXT",
        "sasl.mechanisms": mechanism,
        "sasl.username": user,
        "sasl.password": "alice",
        "message.timeout.ms": String(TIMEOUT_MS),
        ...(hasTls ? { "ssl.ca.location": node.caFile } : {}),
      };
      const options = Object.entries(settings).flatMap(([name, value]) => [
        "-X",
        `${name}=${value}`,
      ]);
      const running = run("kcat", [
        "-b",
        `${node.host}:${node.port}`,
        "-t",
        topic,
        ...options,
        ...args,
      ]);
      running.child.stdin?.end(`by ${mechanism}\n`);
      return running.then(
        ({ stdout }) => stdout,
        ({ stderr }: { stderr: string }) => stderr,
      );
    };
    for (const mechanism of ["PLAIN", "SCRAM-SHA-256"]) {
      expect(await kcat(mechanism, "alice", "orders", ["-P"])).toBe("");
      const read = await kcat(mechanism, "alice", "orders", ["-C", "-e", "-q", "-o", "beginning"]);
      expect(read).toContain(`by ${mechanism}\n`);
      expect(await kcat(mechanism, "alice", "ledger", ["-P"])).toContain("authorization failed");
      // Use another user, because repeated login failures are throttled.
      expect(await kcat(mechanism, "node", "orders", ["-P"])).toContain("Authentication failed");
    }
  });

  test.each(["plain", "scram-sha-256"] as const)(
    "a right password is accepted at its first attempt while another client retries an old one with %s",
    async (mechanism) => {
      const logIn = async (password: string): Promise<string> => {
        const admin = clientOf("bob", password, mechanism, 0).admin();
        const outcome = await admin.connect().then(() => "accepted", outcomeOf);
        await admin.disconnect();
        return outcome;
      };
      const neighbor = { failures: 0, isStopped: false };
      const retrying = (async () => {
        for (; !neighbor.isStopped; neighbor.failures++) {
          expect(await logIn("old")).toBe("rejected");
        }
      })();
      // The second case starts at the limit.
      const limit = mechanism === "plain" ? 12 : 2;
      await until("the limit", () => neighbor.failures >= limit);
      const outcome = await logIn("bob");
      neighbor.isStopped = true;
      await retrying;
      expect(outcome).toBe("accepted");
    },
  );

  test("old clients log in with raw SASL frames, and no request is served before the login", async () => {
    const open = (): Frames => {
      const frames = openFrames(node.host, node.port, node.ca);
      atEnd(() => void frames.socket.destroy());
      return frames;
    };
    const handshake = request(17, 0, text("PLAIN"));
    const listTopics = request(3, 1, int32(-1));
    const old = open();
    old.send(handshake);
    expect((await old.next())?.readInt16BE(4)).toBe(0);
    old.send(Buffer.from("\0alice\0alice"));
    expect(await old.next()).toHaveLength(0);
    old.send(listTopics);
    expect((await old.next())?.toString()).toContain("orders");

    const early = open();
    early.send(listTopics);
    expect(await early.next()).toBeNull();
    const wrong = open();
    wrong.send(handshake);
    expect((await wrong.next())?.readInt16BE(4)).toBe(0);
    wrong.send(Buffer.from("\0node\0x"));
    expect(await wrong.next()).toBeNull();
  });
});
