import type { Clock } from "@dt/fiber";
import type { ClientOptions, CommandTable, Interceptor, ServerOptions } from "@dt/rpc";
import type { NodeId } from "../core/message.ts";
import type { RaftError } from "../errors.ts";
import type { RaftLog } from "../log/raft-log.ts";
import type { SnapshotStore } from "../log/snapshot-store.ts";
import type { GroupWitness, Member } from "../node/group-config.ts";
import type { GroupHooks } from "../node/group-hooks.ts";
import type { GroupMeter } from "../node/scheduler/group-meter.ts";
import type { GroupOptions } from "../node/group-options.ts";
import type { Logger } from "../node/logger.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { StateMachine } from "../node/state-machine.ts";
import type { IsMember } from "./handshake/membership-check.ts";
import type { StoreRegistry } from "./handshake/store-registry.ts";

/** One group that a server takes part in. */
export interface ServedGroup<R> extends GroupHooks {
  /** 1 to 2^32-1, the same on every member. */
  readonly groupId: number;
  /**
   * Which life of its id the group is, the same on every member: a group that takes the id of a removed one has a higher
   * number, and sees nothing of what its members had, or still have, of that one. 1 to 2^53-1, default 1.
   */
  readonly incarnation?: number | undefined;
  /**
   * The voters that the group starts with, this node included; counts as long as its log holds no others. Empty for a
   * node that waits to be added to the group. Default: the `members` of the server.
   */
  readonly members?: readonly Member[] | undefined;
  /**
   * Adds the commands that clients of the group may call, 256 and above or those of a package. Called when the group
   * has its data, before the first request can arrive.
   */
  commands?(commands: CommandTable, group: RaftGroup<R>): void;
  readonly stateMachine: StateMachine<R>;
  /** Opened and closed by the server. One of a `DataDirectory` knows the `stores` of the members. */
  readonly log: RaftLog & { readonly stores?: StoreRegistry };
  /** Opened and closed by the server. Without one the group takes no snapshots and its log is never cut. */
  readonly snapshots?: SnapshotStore | undefined;
  /** The third vote of a group with two replicas. Default none. */
  readonly witness?: GroupWitness | undefined;
  readonly options?: GroupOptions;
  /**
   * The member that leads first, the same on every member: then a new group has a leader at once, and not after an election
   * timeout. Only for a group that begins with this call. One that ran before may have promised its leader to wait.
   */
  readonly firstLeader?: NodeId | undefined;
  /**
   * Lets a new group work at a feature level from its first entry. Members that do not respond to the first election are assumed
   * to support this level; one that does not is rejected with DT_RAFT_LEVEL when it connects. By default a group begins at level 0,
   * and its level rises when all members have responded.
   */
  readonly assumedLevel?: number | undefined;
  /** Called once when the group stops by itself, because its log or its state machine failed. */
  readonly onFailed?: (error: RaftError) => void;
}

/** How a group is removed from a server. */
export interface RemoveOptions {
  /** Leave log and snapshots as they are, for a later `addGroup`. Default false: they are deleted, but for term and vote. */
  readonly keepData?: boolean;
  /** For how long another member may take over, and requests that are there may be answered. Default 1000. */
  readonly drainMs?: number;
}

export interface RaftServerConfig {
  /** Members of other clusters are refused. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /**
   * The voters that new groups start with, and the addresses under which members and clients reach them; this node
   * included. Groups that have been changed since know better. Empty for a node that waits to be added.
   */
  readonly members: readonly Member[];
  /** Where to listen. Default: this node's own address among `members`. */
  readonly listen?: { readonly host: string; readonly port: number };
  /** Where others reach this node. Default: its address among `members`, else `listen`. */
  readonly advertise?: { readonly host: string; readonly port: number };
  /**
   * Which data directory each member had, such as the `peers` of a `DataDirectory`: a member that comes back
   * with another one, or with an old copy of it, is refused. Default: those of the first log that has any.
   */
  readonly stores?: StoreRegistry;
  /** For connections that others open; see @dt/rpc. */
  readonly rpcServer?: Omit<ServerOptions, "identity">;
  /** For connections to the other members; see @dt/rpc. */
  readonly rpcClient?: Omit<ClientOptions, "address" | "identity">;
  /**
   * Whether a peer with this proved identity may take part as a member; see `auth` of @dt/rpc. Default: whoever
   * says that it is one.
   */
  readonly isMember?: IsMember | undefined;
  /** Snapshots sent, and received, at the same time over all groups. Default 2 each. */
  readonly maxSnapshotSends?: number;
  readonly maxSnapshotReceives?: number;
}

export interface RaftServerDeps {
  readonly clock?: Clock;
  readonly logger?: Logger;
  /** What sees the requests of every connection, such as `RpcMetrics`; see @dt/rpc. Default: nothing. */
  readonly interceptors?: readonly Interceptor[];
  /** Is told how long commits and applies of all groups take. Default: nothing is measured. */
  readonly meter?: GroupMeter;
}
