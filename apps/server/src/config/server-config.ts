import type { HostPort } from "@dt/cluster";
import type { Member, ResolvedGroupOptions } from "@dt/raft";
import type { ResolvedFileLogOptions } from "@dt/raft-log-file";
import type { SecurityConfig } from "../security/security-config.ts";
import type { LOG_LEVELS, RPC_LIMIT_KEYS } from "./schema.ts";

type LogLevel = (typeof LOG_LEVELS)[number];

/** Limits of the listening side; what is not given has the default of @dt/rpc. */
export type RpcLimits = Readonly<Partial<Record<(typeof RPC_LIMIT_KEYS)[number], number>>>;

/** What is served over HTTP, besides probes and metrics. */
export interface HttpConfig {
  readonly listen: HostPort;
  /** The configuration tree. */
  readonly api: boolean;
  /** The pages for people, with the tree over HTTP, which they need. */
  readonly console: boolean;
  /** Names of this node that it cannot know. */
  readonly allowedHosts: readonly string[];
  readonly maxConnections: number;
}

/** Where this node listens for clients of other software, and where they find it. */
export interface EndpointConfig {
  readonly listen: HostPort;
  readonly advertise: HostPort;
}

/** Everything that one server process is told, checked and complete. */
export interface ServerConfig {
  readonly clusterId: string;
  /** 0 where it has to be found out before the node can start: see bootstrap/node-identity.ts. */
  readonly nodeId: number;
  /** The voters that a new cluster starts with, this node included; empty for a node that waits to be added. */
  readonly members: readonly Member[];
  /** Absolute. */
  readonly dataDir: string;
  readonly listen: HostPort;
  /** Where others reach this node. */
  readonly advertise: HostPort;
  /** Null for no HTTP at all. */
  readonly http: HttpConfig | null;
  /** For clients of Kafka and of etcd; null for none. */
  readonly kafka: EndpointConfig | null;
  readonly etcd: EndpointConfig | null;
  readonly logLevel: LogLevel;
  /** Milliseconds that a stop may take before the process ends all the same. */
  readonly stopTimeoutMs: number;
  /** Milliseconds between two comparisons of all replicas; 0 for none. */
  readonly compareEveryMs: number;
  readonly group: ResolvedGroupOptions;
  readonly storage: ResolvedFileLogOptions;
  readonly rpc: RpcLimits;
  readonly security: SecurityConfig;
}
