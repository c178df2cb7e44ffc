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
import type { DataDirectory, FileLogOptions, FileSystem } from "@dt/raft-log-file";
import type { AuthIdentity, ServerOptions } from "@dt/rpc";
import type { AclGuard } from "../acl/acl-guard.ts";
import type { AdminPolicy } from "../acl/acl-service.ts";
import type { DenialLog } from "../acl/denial-log.ts";
import type { HostPort } from "../address.ts";
import type { ReplicaCheck } from "../consistency/replica-check.ts";
import type { UnderReplicatedGroup } from "../gen/groups.ts";
import type { GroupKind, KindSource } from "../groups/group-kinds.ts";
import type { NodeClient, NodeCredentials } from "./node-client.ts";

/** TLS, logins and privileged identities of a node. */
export interface ClusterSecurity extends AdminPolicy {
  /** For the port of the node. `authorize` should call `mayUse`, which protects the administration commands. */
  readonly serverOptions: Pick<ServerOptions, "tls" | "auth" | "authorize">;
  /** For connections to other nodes. */
  readonly clientOptions: NodeCredentials;
  /** Whether an identity may take part in replication. Undefined allows all. */
  readonly isMember: ((identity: AuthIdentity) => boolean) | undefined;
}

/** A pino logger fits. With `child`, each line names its `component`. */
export interface NodeLogger extends Logger {
  child?(bindings: { readonly component: string }): Logger;
}

export interface NodeOptions<S = undefined> {
  /** Nodes and data directories of another cluster are rejected. */
  readonly clusterId: string;
  readonly nodeId: number;
  /** The initial members of a new cluster, including this node. Empty for a node that waits to be added. */
  readonly members: readonly Member[];
  readonly dataDir: string;
  /** Default: the address of this node in `members`. */
  readonly listen?: HostPort | undefined;
  /** Where others reach this node. Default: its address in `members`, else `listen`. */
  readonly advertise?: HostPort | undefined;
  /** The kinds of groups that this node can host besides `tree` and `flat`, by name. */
  readonly kinds?: Readonly<Record<string, GroupKind>> | undefined;
  /** The default options of all groups. */
  readonly group?: GroupOptions | undefined;
  readonly storage?: FileLogOptions | undefined;
  /** The limits of the port. */
  readonly rpc?: Omit<ServerOptions, "tls" | "auth" | "authorize"> | undefined;
  /** Milliseconds between two comparisons of the key-value replicas; 0 disables them. Default 600 000. */
  readonly compareEveryMs?: number | undefined;
  /** Default: no TLS and no logins, so every client may do everything. */
  readonly security?: ClusterSecurity | undefined;
  /** Default: nothing is logged. */
  readonly logger?: NodeLogger | undefined;
  /** Called if the config group fails on this node. Close the node and start it again. Default: the error is logged. */
  readonly onFailed?: ((error: RaftError) => void) | undefined;
  /** Called before any log is read, which can take long. Start health probes here. */
  readonly beforeOpen?: ((node: StartingNode) => void | Promise<void>) | undefined;
  /** Called after the config group is open and before other groups start. Its result becomes `services` of the node. */
  readonly setup?: ((node: OpenNode) => S) | undefined;
}

/** What tests and instrumentation may replace. */
export interface NodeDeps {
  /** Default: the file system of this machine. */
  readonly fileSystem?: FileSystem;
  readonly raft?: Pick<RaftServerDeps, "interceptors" | "meter"> | undefined;
}

/** A node that holds its data directory and has no group open yet. */
export interface StartingNode {
  readonly raft: RaftServer;
  readonly directory: DataDirectory;
  /** Calls the cluster with the credentials of this node. */
  readonly client: NodeClient;
  /** Checks permissions. */
  readonly guard: AclGuard;
  /** The audit log of denied requests. */
  readonly denials: DenialLog;
  /** Reports the replicas that differ from their leader on this node. */
  readonly check: ReplicaCheck;
  loggerFor(component: string): Logger;
  /** The options that a group gets on this node if its kind has `options`. */
  groupOptions(options?: GroupOptions): ResolvedGroupOptions;
  /** Throws DT_SERVER_GROUP_KIND if a name is taken. */
  addKinds(kinds: KindSource): void;
}

/** A node whose config group is open. */
export interface OpenNode extends StartingNode {
  readonly configGroup: RaftGroup;
  /** The local replica of the config group. It may be stale. */
  readonly configState: KvStateMachine;
  /** All groups of the cluster that have fewer replicas than they want. */
  readonly underReplicated: () => UnderReplicatedGroup[];
}

/** A node that listens. */
export interface RunningNode<S = undefined> extends OpenNode, AsyncDisposable {
  readonly port: number;
  /** The result of `setup`. */
  readonly services: S;
  /** Transfers leadership, completes pending requests, syncs the logs and releases the data directory. Idempotent. */
  close(): Promise<void>;
}
