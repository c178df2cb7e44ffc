import type { MemberChangeHook } from "./handlers/admin-commands.ts";
import type { Clock } from "@dt/fiber";
import type { ClientOptions, CommandTable, Interceptor, ServerOptions } from "@dt/rpc";
import type { NodeId } from "../core/message.ts";
import type { RaftError } from "../errors.ts";
import type { RaftLog } from "../log/raft-log.ts";
import type { SnapshotStore } from "../log/snapshot-store.ts";
import type { LeaderPriority } from "../node/admin/preferred-leaders.ts";
import type { GroupWitness, Member } from "../node/group-config.ts";
import type { GroupHooks } from "../node/group-hooks.ts";
import type { GroupMeter } from "../node/scheduler/group-meter.ts";
import type { GroupOptions } from "../node/group-options.ts";
import type { Logger } from "../node/logger.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { StateMachine } from "../node/state-machine.ts";
import type { ClusterSearch } from "./handshake/founding.ts";
import type { IsMember } from "./handshake/membership-check.ts";
import type { StoreRegistry } from "./handshake/store-registry.ts";
import type { ClusterClock } from "../core/core-state.ts";

/** The definition of a group for `RaftServer.addGroup`. */
export interface ServedGroup<R> extends GroupHooks {
  /** 1 to 2^32-1, the same on every member. */
  readonly groupId: number;
  /**
   * Distinguishes groups that reuse the same id, and must be equal on all members. A group that
   * reuses the id of a removed one needs a higher number, and is isolated from any data that
   * members have of the old one. 1 to 2^53-1, default 1.
   */
  readonly incarnation?: number | undefined;
  /**
   * The initial voters, including this node. Until the first membership change, a log in a `DataDirectory` rejects other
   * ids than it began with. Empty for a node that waits to be added to the group. Default: the server's `members`.
   */
  readonly members?: readonly Member[] | undefined;
  /**
   * Registers the group's client commands. Application commands use numbers from 256 up; lower ones are
   * assigned to dt packages. Called after recovery, before the first request can arrive.
   */
  commands?(commands: CommandTable, group: RaftGroup<R>): void;
  readonly stateMachine: StateMachine<R>;
  /** Opened and closed by the server. A log from a `DataDirectory` also provides the members' `stores`. */
  readonly log: RaftLog & { readonly stores?: StoreRegistry };
  /** Opened and closed by the server. Without a store, the group takes no snapshots and never compacts its log. */
  readonly snapshots?: SnapshotStore | undefined;
  /** The witness of a group with two replicas. Default: none. */
  readonly witness?: GroupWitness | undefined;
  readonly options?: GroupOptions;
  /**
   * The first leader, which lets a new group start without waiting for an election timeout. Must be equal on all
   * members. Set it only when creating the group, because a replica that ran before may have granted a lease to its
   * leader.
   */
  readonly firstLeader?: NodeId | undefined;
  /**
   * The feature level that a new group assumes for members that do not respond to its first election. One that lacks this level is rejected
   * with DT_RAFT_LEVEL when it connects. Default: the lowest level of this server's groups, and the highest level in a new cluster.
   */
  readonly assumedLevel?: number | undefined;
  /** The lowest term of a replica without entries. A group that replaces a lost one starts a new history with it. @internal */
  readonly firstTerm?: number | undefined;
  /**
   * Called if the log is too damaged to open. Returns the nodes that may lead the group, or null to keep the log. If the leader
   * permits it, the log is emptied, and `addGroup` rejects with DT_RAFT_INCOMPLETE. Add the group again then.
   * @internal
   */
  readonly rebuildPeers?: (error: unknown) => readonly Member[] | null;
  /** No node of the cluster uses this id for another group. @internal */
  readonly hasUniqueId?: boolean;
  /** The caller stores the initial voters itself, and a recovery may change them. @internal */
  readonly hasStoredMembers?: boolean;
  /** Called before a client's change of the members starts. The result receives the work. @internal */
  readonly onMemberChange?: MemberChangeHook | undefined;
  /** Called once if the group stops because its log or state machine failed, or with DT_RAFT_CLUSTER_EXISTS. */
  readonly onFailed?: (error: RaftError) => void;
}

/** Options for `RaftServer.removeGroup`. */
export interface RemoveOptions {
  /** Keeps the log and snapshots for a later `addGroup`. By default they are deleted, except for the term and vote. */
  readonly keepData?: boolean;
  /** Time limit in milliseconds for transferring leadership and completing pending requests. Default 1000. */
  readonly drainMs?: number;
}

/** The identity, addresses and limits of a `RaftServer`. */
export interface RaftServerConfig {
  /** Members of other clusters are rejected. */
  readonly clusterId: string;
  /** The id of this node, unique in the cluster. */
  readonly nodeId: NodeId;
  /**
   * The cluster's initial members, including this node, with their advertised addresses. They are the default voters of new
   * groups. With a `DataDirectory`, a new cluster serves once all of them have started. A configuration in a group's log takes
   * precedence. Empty for a node that joins later. An only initial member must restart with an empty list before its groups grow,
   * unless its address is a loopback address.
   */
  readonly members: readonly Member[];
  /** The listen address. Default: this node's address in `members`. */
  readonly listen?: { readonly host: string; readonly port: number };
  /** The address at which others reach this node. Default: its address in `members`, or else `listen`. */
  readonly advertise?: { readonly host: string; readonly port: number };
  /**
   * Records each member's data directory, such as the `peers` of a `DataDirectory`. A member that returns with a
   * different directory or an old copy is rejected. Default: the registry of the first log that has one.
   */
  readonly stores?: StoreRegistry;
  /** Options for incoming connections; see `dt/rpc`. */
  readonly rpcServer?: Omit<ServerOptions, "identity">;
  /** Options for connections to other members; see `dt/rpc`. */
  readonly rpcClient?: Omit<ClientOptions, "address" | "identity">;
  /**
   * Whether a peer with this authenticated identity may act as a member; see `auth` in `dt/rpc`. It must
   * be synchronous, and only `true` allows the peer. Required with `rpcServer.auth`. Without `rpcServer.authorize`,
   * only these identities may also administer the groups.
   */
  readonly isMember?: IsMember | undefined;
  /**
   * The group that has every node as a member. No other group rises above its feature level.
   * A recovery of it abandons whole nodes. `onAbandoned` is called with
   * DT_RAFT_ABANDONED, possibly more than once, and must close the server.
   * @internal
   */
  readonly cluster?:
    | {
        readonly groupId: number;
        readonly search?: ClusterSearch | undefined;
        /** `search` asks the later nodes, so an only initial member need not become a joining node before the cluster grows. */
        readonly hasSeed?: boolean | undefined;
        onAbandoned(error: RaftError): void;
      }
    | undefined;
  /** This node's zone. Clients with the same `zone` prefer it for calls that any member may serve. */
  readonly zone?: string | undefined;
  /**
   * Makes each leader transfer its group to the voter of the highest priority, once that voter has kept up
   * for two maximum election timeouts. Called twice a second for the groups that this node leads. It must
   * be the same on all nodes. Default: all voters are equal.
   */
  readonly leaderPriority?: LeaderPriority | undefined;
  /**
   * Starts fast failover also if the leader's address accepts connections and then closes them, as a container's published port does.
   * If one proxy carries all of a node's traffic, its restart then causes an election. Default: true.
   */
  readonly failoverBehindProxy?: boolean | undefined;
  /** Maximum concurrent snapshot sends and receives across all groups. Default 2 each. */
  readonly maxSnapshotSends?: number;
  /** See `maxSnapshotSends`. Default 2. */
  readonly maxSnapshotReceives?: number;
}

/** Optional dependencies of a `RaftServer`. By default it uses real time and logs nothing. */
export interface RaftServerDeps {
  readonly clock?: Clock;
  /** @internal */
  readonly clusterClock?: ClusterClock;
  /** A logger such as pino, or null for silence. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | null | undefined;
  /** Interceptors for the requests of all connections, such as `RpcMetrics`; see `dt/rpc`. Default: none. */
  readonly interceptors?: readonly Interceptor[];
  /** Receives the commit and apply durations of all groups. Default: none. */
  readonly meter?: GroupMeter;
}
