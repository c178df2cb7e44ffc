import type { Socket } from "node:net";
import type { KvClient, KvPermission } from "@dt/kv";

/** An authenticated identity. */
export interface EtcdIdentity {
  readonly kind: string;
  readonly name: string;
}

/** A permission on keys, or `admin` for administrative requests. */
export type EtcdPermission = KvPermission | "admin";

/** The identity and network address of a client. */
export interface EtcdCaller {
  readonly identity: EtcdIdentity;
  readonly address: string;
}

/** A user and the names of its roles. */
export interface EtcdUser {
  readonly name: string;
  readonly roles: readonly string[];
}

/** A role and its grants. */
export interface EtcdRole {
  readonly name: string;
  /** Each grant covers a key and everything below it. Write permission implies read permission. */
  readonly grants: readonly {
    readonly right: KvPermission;
    readonly prefix: string;
    /** The grant covers every key that starts with the prefix instead. */
    readonly isBytePrefix?: boolean | undefined;
  }[];
}

/** Manages users and roles for administrators. Changes may reject with an `EtcdError`. */
export interface EtcdRoles {
  users(): Promise<readonly EtcdUser[]>;
  all(): Promise<readonly EtcdRole[]>;
  add(name: string): Promise<void>;
  /** Removes a role and its grants. */
  remove(name: string): Promise<void>;
  grant(role: string, right: KvPermission, prefix: string): Promise<void>;
  revoke(role: string, prefix: string): Promise<void>;
  /** Sets the permission on every key that starts with an ASCII prefix. Null revokes it. Default: unsupported. */
  setBytePrefix?(role: string, right: KvPermission | null, prefix: string): Promise<void>;
  /** Adds roles to a user and removes others. */
  assign(user: string, added: readonly string[], removed: readonly string[]): Promise<void>;
  /** Returns these roles with changes attributed to a client, whose permission has been checked. Default: unchanged. */
  changedBy?(caller: EtcdCaller): EtcdRoles;
}

/** Authenticates clients and checks their permissions. */
export interface EtcdAccess {
  /** Whether authentication is enabled. */
  readonly isOn: boolean;
  /**
   * Identifies a connection without a token. Resolves with null if the client must log in, and
   * rejects if it may not connect.
   */
  identify(socket: Socket): Promise<EtcdIdentity | null>;
  /**
   * Resolves with a token that is valid on every node, or with null for a wrong password. May
   * reject with an `EtcdError`.
   */
  logIn(socket: Socket, user: string, password: string): Promise<string | null>;
  /**
   * Resolves with the token's identity, or with null if the token is invalid or expired. With `isInUse`, a running stream
   * was opened with the token, so it has not expired.
   */
  findToken(token: string, isInUse?: boolean): Promise<EtcdIdentity | null>;
  /**
   * Returns null if this node's permissions are current. Otherwise the request waits for the promise, and fails if it rejects.
   * `isStale` is set for a serializable read. Default: they are always current.
   */
  whenCurrent?(caller: EtcdCaller, isStale: boolean): Promise<void> | null;
  /**
   * Whether the caller has the permission on `key`, or with `isPrefix` on every key that starts
   * with it. Called only once the store exists.
   */
  allows(caller: EtcdCaller, right: EtcdPermission, key: string, isPrefix: boolean): boolean;
  /** Whether the caller may read `key`, without logging a denial. Filters the list of leases. Default: `allows`. */
  shows?(caller: EtcdCaller, key: string): boolean;
  readonly roles: EtcdRoles;
  /** Call these listeners when permissions change. */
  readonly onChange: Set<() => void>;
}

/** A cluster member, as reported by etcd's MemberList. */
export interface EtcdMember {
  readonly nodeId: number;
  readonly peerUrls: readonly string[];
  /** The member's etcd endpoints. Empty if it does not serve the etcd API. */
  readonly clientUrls: readonly string[];
}

/** The status of the group that holds the store. */
export interface EtcdStatus {
  /** 0 if there is no leader or this node cannot reach it. */
  readonly leaderId: number;
  readonly term: number;
  readonly index: number;
}

/** The interface that `EtcdPort` needs from its node. */
export interface EtcdHost {
  readonly access: EtcdAccess;
  readonly clusterId: string;
  readonly nodeId: number;
  /** Resolves with a client of a flat store (see `KvStateMachine.flat`). Rejects while the store does not exist. */
  store(): Promise<KvClient>;
  /** Returns the group's status. A node without a replica asks other nodes. Never rejects. */
  status(): Promise<EtcdStatus>;
  /** Returns the store's size on this node's disk, or 0 without a replica. Never rejects. */
  diskBytes(): Promise<number>;
  /** Returns the group's latest term known to this node, or 0. */
  term(): number;
  /** Updates `term` before a response that involves no call to the store. Returns null if it is current. Never rejects. */
  refreshTerm?(): Promise<unknown> | null;
  /** Transfers leadership of the store's group to a member. */
  moveLeader(nodeId: number): Promise<void>;
  /** Lists the members, including those that are down. Never rejects. */
  members(): Promise<readonly EtcdMember[]>;
}
