import { is } from "@dt/codec/internal";
import type { RaftClient } from "@dt/raft";
import { checker, MqError } from "../errors.ts";
import { resolvePartitionOptions, type PartitionOptions } from "../server/partition-options.ts";
import type { TopicAdmin, TopicChange } from "../topic/topic-admin.ts";
import { resolveOptions } from "./check-options.ts";
import type { MqClientOptions } from "./client-options.ts";
import type { AsJson } from "./json-value.ts";
import { MqClient } from "./mq-client.ts";
import { Topic } from "./typed/topic.ts";
import { TypedSender } from "./typed/typed-sender.ts";
import { ValueFormat, type TopicOptions } from "./typed/value-format.ts";

/** The settings of a topic. An omitted one has its default in `createTopic`, and is unchanged in `alterTopic`. */
export interface TopicSettings extends Partial<PartitionOptions> {
  /** The number of partitions, which can only grow. Default 1, which keeps all messages in order. */
  readonly partitions?: number | undefined;
  /** The replication factor. Default 3. In a smaller cluster, the topic gains replicas as nodes are added. */
  readonly replicas?: number | undefined;
}

/** Options of `MqConnection.createTopic`. */
export interface CreateTopicOptions extends TopicSettings {
  /** Accepts an existing topic and leaves its settings unchanged. Default false. */
  readonly ifNotExists?: boolean | undefined;
}

/** A topic and its effective settings. */
export interface TopicDescription extends Required<PartitionOptions> {
  readonly name: string;
  readonly partitions: number;
  /** The lowest current replica count of any partition. */
  readonly replicas: number;
}

/** `TopicAdmin` checks the values. */
const SETTINGS: Record<keyof TopicSettings, undefined> = {
  partitions: undefined,
  replicas: undefined,
  retentionMs: undefined,
  retentionBytes: undefined,
  maxBatchBytes: undefined,
  cleanup: undefined,
  tombstoneRetentionMs: undefined,
  minCompactionLagMs: undefined,
};

/**
 * The client that `connect` returns. It owns its connections, and adds typed topics and topic administration to
 * `MqClient`. In a cluster with logins, administration requires an administrator.
 */
export class MqConnection extends MqClient implements AsyncDisposable {
  /** The underlying client. `KvClient` and `ConsumerGroups` can share it. */
  readonly raft: RaftClient;
  readonly #senders = new Map<string, TypedSender>();
  #isClosed = false;

  constructor(raft: RaftClient, options: MqClientOptions = {}) {
    super(raft, options);
    this.raft = raft;
  }

  /**
   * Returns a handle that sends and receives values instead of bytes. Values are JSON unless there is a `codec`. A
   * `schema` validates them and determines their type. This does not create the topic. Throws DT_MQ_OPTIONS.
   */
  topic<In = unknown>(
    name: string,
    options?: TopicOptions<In> & { readonly schema?: undefined; readonly codec?: undefined },
  ): Topic<In, AsJson<In>>;
  /** With a `schema` or a `codec`, readers receive its output. */
  topic<In = unknown, Out = In>(name: string, options?: TopicOptions<In, Out>): Topic<In, Out>;
  topic<In, Out>(name: string, options: TopicOptions<In, Out> = {}): Topic<In, Out> {
    checker.check({ name }, { name: is.string });
    return new Topic(name, new ValueFormat(name, options), this, () => this.#senderOf(name));
  }

  /**
   * Creates a topic. Resolves with false if it exists and `ifNotExists` is set, which needs no permission.
   * Rejects with DT_MQ_TOPIC_EXISTS or DT_MQ_TOPIC_INVALID. Several processes can call it with
   * `ifNotExists` at the same time. Such a call also restarts a creation that is still unfinished after
   * `timeoutMs`.
   */
  async createTopic(name: string, options: CreateTopicOptions = {}): Promise<boolean> {
    const defaults = { ...SETTINGS, ifNotExists: false };
    const { ifNotExists, ...settings } = resolveOptions(options, defaults, {
      ifNotExists: is.boolean,
    });
    if (ifNotExists && (await this.topics()).includes(name)) {
      return false;
    }
    const topic = { name, ...changeOf(settings) };
    return this.#change(name, (admin) =>
      ifNotExists ? admin.ensure(topic) : admin.create(topic).then(() => true),
    );
  }

  /** Returns the topics that are ready for use, with their settings, sorted by name. Unlike `topics`, it requires an administrator. */
  async listTopics(): Promise<TopicDescription[]> {
    const listed = await (await this.#admin()).list();
    return listed.flatMap(({ name, entry }) =>
      entry instanceof MqError || entry.state !== "ready"
        ? []
        : {
            name,
            partitions: entry.groups.length,
            replicas: entry.replicas,
            ...resolvePartitionOptions(entry.options),
          },
    );
  }

  /** Changes the given settings of a topic. Rejects with DT_MQ_TOPIC_UNKNOWN or DT_MQ_TOPIC_INVALID. */
  async alterTopic(name: string, settings: TopicSettings): Promise<void> {
    const change = changeOf(resolveOptions(settings, SETTINGS, {}));
    await this.#change(name, (admin) => admin.alter(name, change));
  }

  /** Deletes a topic with its messages and work queues. Rejects with DT_MQ_TOPIC_UNKNOWN. */
  deleteTopic(name: string): Promise<void> {
    return this.#change(name, (admin) => admin.delete(name));
  }

  /**
   * Waits for the pending sends of typed topics, and closes the connections. Close producers, consumers and workers
   * first. Idempotent.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#senders.values(), (sender) => sender.close()));
    await this.raft.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #senderOf(name: string): TypedSender {
    if (this.#isClosed) {
      throw new MqError({ code: "DT_MQ_CLOSED" });
    }
    let sender = this.#senders.get(name);
    if (sender === undefined) {
      sender = new TypedSender(
        () => this.producer(),
        () => this.#senders.delete(name),
      );
      this.#senders.set(name, sender);
    }
    return sender;
  }

  async #change<T>(name: string, change: (admin: TopicAdmin) => Promise<T>): Promise<T> {
    checker.check({ name }, { name: is.string });
    try {
      return await change(await this.#admin());
    } finally {
      this.forgetTopic(name);
      this.#senders.get(name)?.renew();
    }
  }

  /** Administration needs @dt/cluster and @dt/kv, which a client that only sends and reads does not load. */
  async #admin(): Promise<TopicAdmin> {
    const loaded = await import("../topic/topic-admin.ts");
    return new loaded.TopicAdmin(this.raft, { timeoutMs: this.raft.timeoutMs });
  }
}

function changeOf({ partitions, replicas, ...options }: typeof SETTINGS): TopicChange {
  return { partitions, replicas, options: options as object };
}
