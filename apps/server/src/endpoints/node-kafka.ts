import type { SecureContextOptions } from "node:tls";
import type { HostPort } from "@dt/cluster";
import { retryUntil } from "@dt/cluster/internal";
import type { PartitionHost, PartitionOptions } from "@dt/mq";
import {
  KafkaPort,
  type Broker,
  type KafkaAccess,
  type KafkaHost,
  type TopicChange,
  type WantedTopic,
} from "@dt/mq-kafka";
import { TopicAdmin, type LocalTopics } from "@dt/mq/broker";
import type { RaftClient } from "@dt/raft";
import { tlsOptions } from "../security/tls-options.ts";
import type { EndpointNode } from "./endpoint-node.ts";
import { oneForEachAddress } from "./shared-addresses.ts";

/** How long to wait for a topic change to reach this node. */
const KNOWN_MS = 5000;
const POLL_MS = 20;

/** Serves Kafka clients on this node, and forwards requests that belong to other nodes. */
export class NodeKafka implements KafkaHost {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly topics: LocalTopics;
  readonly partitions: PartitionHost;
  readonly access: KafkaAccess;
  readonly #node: EndpointNode;
  readonly #port: KafkaPort;

  constructor(node: EndpointNode) {
    this.#node = node;
    this.clusterId = node.config.clusterId;
    this.nodeId = node.raft.nodeId;
    this.topics = node.topics;
    this.partitions = node.partitions;
    this.access = node.access;
    const { tls } = node.access;
    this.#port = new KafkaPort(this, {
      tls: tls === undefined ? undefined : tlsOptions(tls),
      onError: (error) =>
        node.logger.warn({ err: error }, "closed a Kafka connection after an error"),
    });
  }

  get channel(): RaftClient {
    return this.#node.client();
  }

  async brokers(): Promise<readonly Broker[]> {
    const nodes = await this.#node.peers.all();
    const brokers = nodes.flatMap(({ member: { nodeId }, endpoints }) =>
      endpoints?.kafka === undefined ? [] : [{ nodeId, ...endpoints.kafka }],
    );
    return oneForEachAddress(brokers, this.nodeId);
  }

  leaderOf(groupId: number): number {
    const group = this.#node.raft.group(groupId);
    return group === null ? this.#node.peers.leaderOf(groupId) : (group.leader()?.nodeId ?? 0);
  }

  async findLeaders(groupIds: readonly number[]): Promise<void> {
    if (!this.#areLed(groupIds)) {
      await this.#node.peers.renew();
    }
  }

  async createTopic(topic: WantedTopic): Promise<number> {
    const { groups, replicas } = await new TopicAdmin(this.channel).create(topic);
    await this.#untilLed(topic.name, groups);
    return replicas;
  }

  async alterTopic(name: string, change: TopicChange): Promise<void> {
    const { groups } = await new TopicAdmin(this.channel).alter(name, change);
    await this.#untilLed(name, groups);
  }

  optionsOf(groupId: number): PartitionOptions {
    return this.topics.optionsOf(groupId);
  }

  async deleteTopic(name: string): Promise<void> {
    await new TopicAdmin(this.channel).delete(name);
    await this.#until(() => this.topics.find(name) === null);
  }

  /** Rejects with the system error. */
  async listen({ host, port }: HostPort): Promise<void> {
    await this.#port.listen(host, port);
  }

  reloadTls(material: SecureContextOptions): void {
    this.#port.reloadTls(material);
  }

  close(): Promise<void> {
    return this.#port.close();
  }

  #countOf(name: string): number {
    return this.topics.find(name)?.groupIds.length ?? 0;
  }

  /** Waits for leaders, because clients fetch metadata next and cache it for minutes. */
  async #untilLed(name: string, groupIds: readonly number[]): Promise<void> {
    await this.#until(() => this.#countOf(name) >= groupIds.length);
    await this.#until(async () => {
      if (this.#areLed(groupIds)) {
        return true;
      }
      const nodes = await this.#node.peers.renew();
      // An unresponsive node may lead the remaining groups.
      return this.#areLed(groupIds) || nodes.some(({ endpoints }) => endpoints === null);
    });
  }

  #areLed(groupIds: readonly number[]): boolean {
    return groupIds.every((groupId) => this.leaderOf(groupId) !== 0);
  }

  async #until(isKnown: () => boolean | Promise<boolean>): Promise<void> {
    await retryUntil(isKnown, { timeoutMs: KNOWN_MS, pauseMs: POLL_MS, isDone: Boolean });
  }
}
