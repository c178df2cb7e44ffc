import type { HostPort, NodeLabels } from "@dt/cluster";
import type { Member, ResolvedGroupOptions } from "@dt/raft";
import type { ResolvedFileLogOptions } from "@dt/raft-log-file/internal";
import type { SecurityConfig } from "../security/security-config.ts";
import type { LOG_LEVELS, RPC_LIMIT_KEYS } from "./schema.ts";

type LogLevel = (typeof LOG_LEVELS)[number];

/** Limits of the RPC server. Omitted limits use the defaults of @dt/rpc. */
export type RpcLimits = Readonly<Partial<Record<(typeof RPC_LIMIT_KEYS)[number], number>>>;

/** The HTTP port. It always serves probes and metrics. */
export interface HttpConfig {
  readonly listen: HostPort;
  /** Serve the configuration tree. */
  readonly api: boolean;
  /** Serve the web console, and the tree API that it needs. */
  readonly console: boolean;
  /** Additional names to accept in the `Host` header. */
  readonly allowedHosts: readonly string[];
  readonly maxConnections: number;
}

/** The listen and advertised addresses of a Kafka or etcd endpoint. */
export interface EndpointConfig {
  readonly listen: HostPort;
  readonly advertise: HostPort;
}

/** The validated and complete configuration of a server process. */
export interface ServerConfig extends NodeLabels {
  readonly clusterId: string;
  /** 0 if the id must be determined at startup: see bootstrap/node-identity.ts. */
  readonly nodeId: number;
  /** Whether a removed node sets its data aside and joins with a new id. */
  readonly rejoins?: boolean;
  /** Reaches any node of the cluster. A node without data asks it before it creates a cluster. */
  readonly seed?: HostPort;
  /** With `node.id: auto`, the addresses of the initial members. Other nodes may have taken their places. @internal */
  readonly seeds?: readonly HostPort[];
  /** See `RaftServerConfig.failoverBehindProxy` of `dt/raft`. Default: true. */
  readonly failoverBehindProxy?: boolean | undefined;
  /** See `NodeOptions.deleteMovedReplicas` of `dt/cluster`. */
  readonly deleteMovedReplicas?: boolean;
  /** The initial voters of a new cluster, including this node. Empty for a joining node. */
  readonly members: readonly Member[];
  /** An absolute path. */
  readonly dataDir: string;
  readonly listen: HostPort;
  /** The address at which others reach this node. */
  readonly advertise: HostPort;
  /** Null if HTTP is disabled. */
  readonly http: HttpConfig | null;
  /** The Kafka and etcd endpoints. Null if disabled. */
  readonly kafka:
    | (EndpointConfig & {
        readonly defaultPartitions?: number;
        readonly autoCreateTopics?: boolean;
      })
    | null;
  readonly etcd: EndpointConfig | null;
  readonly logLevel: LogLevel;
  /** Time limit for a graceful stop, after which the process exits anyway. */
  readonly stopTimeoutMs: number;
  /** Interval of the replica consistency check. 0 disables it. */
  readonly compareEveryMs: number;
  /** The rate of the background check for corruption. 0 disables it. */
  readonly scrubBytesPerSecond?: number | undefined;
  /** How long the audit trail keeps a record. If it is omitted or 0, nothing is recorded. */
  readonly auditRetentionMs?: number | undefined;
  /** Interval of the check for changed certificates, users and tokens. If it is omitted or 0, only SIGHUP reloads them. */
  readonly reloadEveryMs?: number | undefined;
  /** The size of the memory budget, which the whole process shares. If omitted, the budget keeps its size. */
  readonly memoryBudgetBytes?: number | undefined;
  /** The size limit of all trees in the process. If omitted, `treeMemory` keeps its limit. */
  readonly treeMemoryBytes?: number | undefined;
  readonly group: ResolvedGroupOptions;
  readonly storage: ResolvedFileLogOptions;
  readonly rpc: RpcLimits;
  readonly security: SecurityConfig;
  /** Whether the ports may bind any address without logins. */
  readonly insecure?: boolean;
}
