import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNode, type RunningNode } from "@dt/cluster";
import { addBroker, TopicAdmin, type Broker } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import { KafkaPort, type KafkaAccess, type KafkaHost } from "../src/index.ts";

const HOST = "127.0.0.1";

const NO_LOGINS: KafkaAccess = {
  identify: async () => ({ kind: "anonymous", name: "" }),
  mechanisms: () => [],
  hasRights: false,
  allows: () => true,
  mayTrim: () => true,
};

/** Registers a cleanup. Cleanups run in reverse order. */
export type AtEnd = (end: () => void | Promise<void>) => void;

export interface Brokers {
  /** The Kafka port of each node, on 127.0.0.1. */
  readonly ports: readonly number[];
  readonly addresses: string[];
  readonly raft: RaftClient;
  readonly topics: TopicAdmin;
}

/** Starts a cluster in this process, with a broker and a Kafka port at each node. */
export async function startBrokers(
  nodeCount: number = 1,
  atEnd: AtEnd = onTestFinished,
  adapt: (host: KafkaHost) => KafkaHost = (host) => host,
): Promise<Brokers> {
  const directory = mkdtempSync(join(tmpdir(), "dt-kafka-"));
  atEnd(() => rmSync(directory, { recursive: true, force: true }));
  const ports = await freePorts(2 * nodeCount);
  const toMember = (port: number, at: number) => ({ nodeId: at + 1, host: HOST, port });
  const members = ports.splice(nodeCount).map(toMember);
  const brokers = ports.map(toMember);
  const nodes: RunningNode<Broker>[] = [];
  atEnd(async () => void (await Promise.all(nodes.map((node) => node.close()))));
  for (const { nodeId } of members) {
    const dataDir = join(directory, String(nodeId));
    nodes.push(await startNode({ clusterId: "test", nodeId, members, dataDir, setup: addBroker }));
  }
  const raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  atEnd(() => raft.close());
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const untilAll = (what: string, isDone: (node: RunningNode<Broker>) => boolean): Promise<true> =>
    until(what, () => nodes.every(isDone) || null);
  const leaderOf = (groupId: number): number =>
    nodes.find((node) => node.raft.group(groupId)?.status().role === "leader")?.raft.nodeId ?? 0;
  const untilLed = (name: string, groupIds: readonly number[]): Promise<true> =>
    untilAll(
      `the leaders of ${name}`,
      ({ services }) =>
        services.topics.find(name)?.groupIds.length === groupIds.length &&
        groupIds.every((groupId) => leaderOf(groupId) !== 0),
    );
  await untilAll("a leader", (node) => node.configGroup.leader() !== null);
  for (const [at, { services, client, locate }] of nodes.entries()) {
    const host: KafkaHost = {
      ...services,
      access: NO_LOGINS,
      clusterId: "test",
      nodeId: at + 1,
      channel: client.raft,
      brokers: async () => brokers,
      leaderOf,
      // `leaderOf` already sees every node.
      findLeaders: async () => {},
      replicasOf: (groupId) => {
        const all = locate(groupId).map(({ nodeId }) => nodeId);
        return { all, inSync: all, offline: [] };
      },
      dataDir: join(directory, String(at + 1)),
      optionsOf: (groupId) => services.topics.optionsOf(groupId),
      createTopic: async (topic) => {
        const { groups, replicas } = await topics.create(topic);
        await untilLed(topic.name, groups);
        return replicas;
      },
      alterTopic: async (name, change) => {
        await untilLed(name, (await topics.alter(name, change)).groups);
      },
      deleteTopic: async (name) => {
        await topics.delete(name);
        await untilAll(
          `the deletion of ${name}`,
          (node) => node.services.topics.find(name) === null,
        );
      },
    };
    const port = new KafkaPort(adapt(host));
    atEnd(() => port.close());
    await port.listen(HOST, ports[at] ?? 0);
  }
  return { ports, addresses: ports.map((port) => `${HOST}:${port}`), raft, topics };
}
