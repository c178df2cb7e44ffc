import type { Socket } from "node:net";
import type { MqChannel, PartitionHost, PartitionOptions, TopicSource } from "@dt/mq";
import type { AuthIdentity, ServerMechanism } from "@dt/rpc";

/** The address of a node for Kafka clients. */
export interface Broker {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** The node's zone. */
  readonly rack?: string | undefined;
}

/** The replicas of a partition, as node IDs. */
export interface PartitionReplicas {
  readonly all: readonly number[];
  /** The replicas that keep up with the leader. */
  readonly inSync: readonly number[];
  /** The replicas whose nodes do not respond. */
  readonly offline: readonly number[];
}

/** A topic that a Kafka client wants to create. */
export interface WantedTopic {
  readonly name: string;
  readonly partitions: number;
  /** The replication factor, or undefined for the cluster's default. */
  readonly replicas: number | undefined;
  /** The options that the client set. */
  readonly options?: Partial<PartitionOptions>;
}

/** A change to a topic that a Kafka client requests. */
export interface TopicChange {
  /** The new total number of partitions. */
  readonly partitions?: number;
  /** Omitted options are unchanged. */
  readonly options?: Partial<PartitionOptions>;
}

/** The authenticated client of a connection. */
export interface KafkaPeer {
  readonly identity: AuthIdentity;
  readonly address: string;
}

/** Authenticates clients and checks their permissions. */
export interface KafkaAccess {
  /**
   * Identifies a connection without SASL. Resolves with null if the client must authenticate, and
   * rejects if it may not connect.
   */
  identify(socket: Socket): Promise<AuthIdentity | null>;
  /** Returns the SASL mechanisms available on a connection. */
  mechanisms(socket: Socket): readonly ServerMechanism[];
  /**
   * Returns null if this node's permissions are current. Otherwise the peer's requests wait for the promise, and a rejection
   * closes the connection. With `isStale`, the request only reads what may be outdated anyway. Default: they are always current.
   */
  whenCurrent?(peer: KafkaPeer, isStale?: boolean): Promise<void> | null;
  /** Whether access control is enabled. If not, every client may read and write all topics. */
  readonly hasRights: boolean;
  /**
   * Whether the peer has a permission on a topic. `admin` allows creating and deleting it. For
   * `read`, `topic` may be a pattern.
   */
  allows(peer: KafkaPeer, right: "read" | "write" | "admin", topic: string): boolean;
  /** Whether a list of all topics includes this one. A false result is not a denied request. Default: true. */
  shows?(peer: KafkaPeer, topic: string): boolean;
  /** Whether the peer may create a topic, and change its configs and partitions. Default: `allows` with `admin`. */
  mayCreate?(peer: KafkaPeer, topic: string): boolean;
  /** Whether the peer may delete records of a topic. */
  mayTrim(peer: KafkaPeer, topic: string): boolean;
}

/** The interface that `KafkaPort` needs from its node. */
export interface KafkaHost {
  readonly access: KafkaAccess;
  readonly clusterId: string;
  /** The ID of this node, which is always in `brokers`. */
  readonly nodeId: number;
  /** Lists the brokers that are currently available to clients. Never rejects. */
  brokers(): Promise<readonly Broker[]>;
  /**
   * Set while this node is cut off, as of the last call of `brokers`. Clients are sent to this broker for every group without
   * a known leader. An error would not move them, because they ask a connected broker again.
   */
  readonly standInId?: number | undefined;
  /** Whether a node was a member at the last call of `brokers`, even if it is down. Default: only the brokers are. */
  hasNode?(nodeId: number): boolean;
  /** Returns the last known leader of a group, or 0 if it is unknown. */
  leaderOf(groupId: number): number;
  /** Asks other nodes for the leaders that `leaderOf` does not know. Never rejects. */
  findLeaders(groupIds: readonly number[]): Promise<void>;
  /** Returns the replicas of a group as of the last call of `brokers`. Without it, only the leader is reported. */
  replicasOf?(groupId: number): PartitionReplicas;
  /** The number of nodes, including those that are down or have no Kafka port. Default: the number of brokers. */
  readonly nodeCount?: number;
  /** The partition count of a new topic, unless the client sets one. Default 1. */
  readonly defaultPartitions?: number | undefined;
  /** Whether a Metadata request may create topics. Default true. */
  readonly autoCreateTopics?: boolean | undefined;
  /** Whether to report leader epochs. Every node of the cluster must support them. Default false. */
  readonly hasLeaderEpochs?: boolean | undefined;
  /** The directory that DescribeLogDirs reports. Default: none. */
  readonly dataDir?: string;
  readonly topics: TopicSource;
  /** Resolves with true once `topics` has every change acknowledged before the call, and with false after an outage of `waitMs`. */
  refreshTopics?(waitMs: number): Promise<boolean>;
  /** Creates the coordinators of consumer groups. Without it, groups are unavailable until a topic exists. */
  createCoordinators?(): Promise<void>;
  /** Called when a client sets topic configs that are valid in Kafka and have no effect here. */
  onIgnoredConfigs?(topic: string, names: readonly string[], address?: string): void;
  /** The partitions on this node. */
  readonly partitions: PartitionHost;
  /** Routes calls to the leader of any group. */
  readonly channel: MqChannel;
  /** Like `channel`, for a deletion that is attributed to `peer`. Default: `channel`. */
  channelFor?(peer: KafkaPeer): MqChannel;
  /** Returns the options of the partition that a raft group holds. */
  optionsOf(groupId: number): PartitionOptions;
  /**
   * Creates a topic and resolves with its replication factor. This method, `alterTopic` and
   * `deleteTopic` reject with an `MqError`. `peer` is the client that asked, whose permission has been checked.
   */
  createTopic(topic: WantedTopic, peer?: KafkaPeer): Promise<number>;
  alterTopic(name: string, change: TopicChange, peer?: KafkaPeer): Promise<void>;
  deleteTopic(name: string, peer?: KafkaPeer): Promise<void>;
}
