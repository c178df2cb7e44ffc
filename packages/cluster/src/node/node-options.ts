import type { KvStateMachine } from "@dt/kv";
import type {
  GroupOptions,
  Logger,
  Member,
  RaftError,
  RaftGroup,
  RaftServer,
  RaftServerDeps,
  ResolvedGroupOptions,
} from "@dt/raft";
import type { ClusterSearch } from "@dt/raft/internal";
import type { DataDirectory, FileLogOptions, FileSystem } from "@dt/raft-log-file";
import type { ServerOptions } from "@dt/rpc";
import { ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import type { AclGuard } from "../acl/acl-guard.ts";
import type { ClusterSecurity } from "../acl/cluster-security.ts";
import type { DenialLog } from "../acl/denial-log.ts";
import type { HostPort } from "../address.ts";
import type { AuditedCommands } from "../audit/audited-commands.ts";
import type { LeaderTasks } from "../config-group/leader-tasks.ts";
import type { NodeClient } from "../config-group/node-client.ts";
import type { UnderReplicatedGroup } from "../gen/groups.ts";
import type { GroupKind, KindSource } from "../groups/group-kinds.ts";
import type { NodeHealth } from "../health/node-health.ts";
import type { ReplicaCheck } from "../health/replica-check.ts";
import type { Advertised } from "../metadata/advertised.ts";
import type { NodeLabels } from "../metadata/labels.ts";
import type { OfflineOptions } from "../offline/offline-kinds.ts";
import type { FailureDomain } from "../status/fault-tolerance.ts";

/** A logger such as pino. If it has `child`, each line includes its `component`. */
export interface NodeLogger extends Logger {
  child?(bindings: { readonly component: string }): Logger;
}

/** Options of `startNode`. `S` is the result of `setup`. */
export interface NodeOptions<S = undefined> extends NodeLabels {
  /** Nodes and data directories of another cluster are rejected. */
  readonly clusterId: string;
  /** The id of this node, unique in the cluster. */
  readonly nodeId: number;
  /** The initial members of a new cluster, including this node. Empty for a node that waits to be added. */
  readonly members: readonly Member[];
  /** The directory for the logs and snapshots of this node. It is created if it is missing. */
  readonly dataDir: string;
  /** Default: the address of this node in `members`. */
  readonly listen?: HostPort | undefined;
  /** The address at which other nodes reach this one. Default: its address in `members`, or else `listen`. */
  readonly advertise?: HostPort | undefined;
  /** Addresses of other nodes, besides `members`. This node looks for its cluster there after all addresses have changed. Default: none. */
  readonly seeds?: readonly HostPort[] | undefined;
  /** Looks for an existing cluster before this node founds one. @internal */
  readonly search?: ClusterSearch | undefined;
  /** Whether `search` asks the later nodes. @internal */
  readonly hasSeed?: boolean | undefined;
  /** The group kinds that this node can host besides `tree` and `flat`, by name. */
  readonly kinds?: Readonly<Record<string, GroupKind>> | undefined;
  /**
   * Whether the log, the snapshots and the `directory` of an application's replica are deleted after it has moved to another node.
   * Default: yes, unless its state machine has a `store` and its kind has never read `directory`, so that the database may be elsewhere.
   * With true, such a kind must delete its database when `onReplicaClosed` gets `moved`. Replicas that are not running get no such call.
   */
  readonly deleteMovedReplicas?: boolean | undefined;
  /** See `RaftServerConfig.failoverBehindProxy` of `dt/raft`. Default: true. */
  readonly failoverBehindProxy?: boolean | undefined;
  /** The default options of all groups. */
  readonly group?: GroupOptions | undefined;
  /** The options of each group's log. */
  readonly storage?: FileLogOptions | undefined;
  /** Options of the node's RPC server. */
  readonly rpc?: Omit<ServerOptions, "tls" | "auth" | "authorize"> | undefined;
  /** Milliseconds between two comparisons of the key-value replicas. 0 disables them. Default: 600,000. */
  readonly compareEveryMs?: number | undefined;
  /** The rate at which logs and snapshots are checked for corruption in the background. 0 disables it. Default: 4 MiB. */
  readonly scrubBytesPerSecond?: number | undefined;
  /** How long the audit trail keeps a record, in milliseconds. Equal on all nodes. Default 0: nothing is recorded. */
  readonly auditRetentionMs?: number | undefined;
  /** The names of the other client ports of this process. `dt cluster status` reports a port that few nodes serve. Default: none. */
  readonly ports?: readonly string[] | undefined;
  /** The addresses of those ports, which the cluster metadata stores. @internal */
  readonly advertised?: Advertised | undefined;
  /** TLS and logins. Without them, every client may do everything, so the node listens only on a loopback address unless `insecure` is set. */
  readonly security?: ClusterSecurity | undefined;
  /** Lets a node without logins listen on any address. Anyone who reaches it can then read and change all data. Default: false. */
  readonly insecure?: boolean | undefined;
  /** A logger such as pino, or null for silence. Default: warnings and errors go to standard error. */
  readonly logger?: NodeLogger | null | undefined;
  /**
   * Called if the config group fails on this node. Close the node and start it again. After DT_RAFT_ABANDONED or DT_RAFT_CLUSTER_EXISTS,
   * the node has stopped serving, and a restart does not help. Default: the error is logged.
   */
  readonly onFailed?: ((error: RaftError) => void) | undefined;
  /** Enables `dt cluster recover`. `restart` must close the node and start it again. @internal */
  readonly recovery?: (OfflineOptions & { readonly restart: () => void }) | undefined;
  /** Called before any log is read, which can take long. Start health probes here. */
  readonly beforeOpen?: ((node: StartingNode) => void | Promise<void>) | undefined;
  /** Called after the config group is open and before other groups start. Its result becomes `services` of the node. */
  readonly setup?: ((node: OpenNode) => S) | undefined;
}

/** Dependencies of a node that tests and instrumentation may replace. */
export interface NodeDeps {
  /** Default: the local file system. */
  readonly fileSystem?: FileSystem;
  readonly raft?: Pick<RaftServerDeps, "interceptors" | "meter"> | undefined;
}

/** A node that has locked its data directory and has not opened any group yet. */
export interface StartingNode {
  readonly raft: RaftServer;
  readonly directory: DataDirectory;
  /** Calls the cluster with the credentials of this node. */
  readonly client: NodeClient;
  /** Checks permissions. */
  readonly guard: AclGuard;
  /** The audit log of denied requests. */
  readonly denials: DenialLog;
  /** Adds commands outside the config group's log to the audit trail. @internal */
  readonly audited: AuditedCommands;
  /** Reports the replicas that differ from this node in the groups that it leads. */
  readonly check: ReplicaCheck;
  loggerFor(component: string): Logger;
  /** Returns the effective options of a group on this node, given the `options` of its kind. */
  groupOptions(options?: GroupOptions): ResolvedGroupOptions;
  /** Registers more group kinds. Throws DT_SERVER_GROUP_KIND if a name is taken. */
  addKinds(kinds: KindSource): void;
}

/** A node whose config group is open. */
export interface OpenNode extends StartingNode {
  readonly configGroup: RaftGroup;
  /** The local replica of the config group. It may be stale. */
  readonly configState: KvStateMachine;
  /** Runs tasks while this node leads the config group. @internal */
  readonly leaderTasks: LeaderTasks;
  /** The health of the cluster as this node sees it. @internal */
  readonly health: NodeHealth;
  /** Returns all under-replicated groups of the cluster. */
  readonly underReplicated: () => UnderReplicatedGroup[];
  /** Returns the nodes on which the cluster metadata places a group. */
  readonly locate: (groupId: number) => readonly Member[];
  /** Returns the labels of any node, according to this node's copy of the cluster metadata. */
  readonly labelsOf: (nodeId: number) => NodeLabels;
  /** Returns the stored `advertised` of a member, or null if there is none. @internal */
  readonly advertisedBy: (member: Member) => Advertised | null;
  /** How many nodes and zones may fail, if all other nodes are up. Sends no request. */
  readonly failureDomains: () => FailureDomain[];
}

/** A node that is accepting connections. */
export interface RunningNode<S = undefined> extends OpenNode, AsyncDisposable {
  readonly port: number;
  /** The result of `setup`. */
  readonly services: S;
  /** Transfers leadership, completes pending requests, syncs the logs and releases the data directory. Idempotent. */
  close(): Promise<void>;
}

export const NODE_RULES: OptionRules<NodeOptions<never>> = {
  clusterId: ANY,
  nodeId: ANY,
  members: ANY,
  dataDir: ANY,
  listen: ANY,
  advertise: ANY,
  seeds: ANY,
  search: ANY,
  hasSeed: ANY,
  kinds: ANY,
  deleteMovedReplicas: FLAG,
  failoverBehindProxy: FLAG,
  group: ANY,
  storage: ANY,
  rpc: ANY,
  compareEveryMs: ANY,
  scrubBytesPerSecond: ANY,
  auditRetentionMs: ANY,
  ports: ANY,
  advertised: ANY,
  security: ANY,
  insecure: FLAG,
  logger: ANY,
  onFailed: ANY,
  recovery: ANY,
  beforeOpen: ANY,
  setup: ANY,
  zone: ANY,
  machine: ANY,
};
