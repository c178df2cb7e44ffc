import type { Socket } from "node:net";
import type { KvClient, KvRight } from "@dt/kv";

/** Who somebody has proved to be. */
export interface EtcdIdentity {
  readonly kind: string;
  readonly name: string;
}

/** With `admin` somebody may administrate. */
export type EtcdPermission = KvRight | "admin";

export interface EtcdCaller {
  readonly identity: EtcdIdentity;
  readonly address: string;
}

export interface EtcdUser {
  readonly name: string;
  readonly roles: readonly string[];
}

export interface EtcdRole {
  readonly name: string;
  /** To a key and everything below it; a right to write is one to read, too. */
  readonly grants: readonly { readonly right: KvRight; readonly prefix: string }[];
}

/** Who may do what. For administrators; changes may reject with an EtcdError. */
export interface EtcdRoles {
  users(): Promise<readonly EtcdUser[]>;
  all(): Promise<readonly EtcdRole[]>;
  add(name: string): Promise<void>;
  /** With all its rights. */
  remove(name: string): Promise<void>;
  grant(role: string, right: KvRight, prefix: string): Promise<void>;
  revoke(role: string, prefix: string): Promise<void>;
  assign(user: string, added: readonly string[], removed: readonly string[]): Promise<void>;
}

/** Decides who comes in, and who may do what. */
export interface EtcdAccess {
  /** Whether anybody has to log in. */
  readonly isOn: boolean;
  /** Who is at a connection without a token; null for whoever has to log in. Rejects for whom it is closed. */
  identify(socket: Socket): Promise<EtcdIdentity | null>;
  /**
   * Resolves with a token for somebody, which is good at every node; null for a wrong password. May reject with an EtcdError.
   */
  logIn(socket: Socket, user: string, password: string): Promise<string | null>;
  /** Null for a token that is not good, or not any more. */
  findToken(token: string): Promise<EtcdIdentity | null>;
  /** With `isPrefix`, whether he may do it with every key that begins like this. Called when there is a store. */
  allows(caller: EtcdCaller, right: EtcdPermission, key: string, isPrefix: boolean): boolean;
  readonly roles: EtcdRoles;
  /** Called when somebody may do more, or less. */
  readonly onChange: Set<() => void>;
}

export interface EtcdMember {
  readonly nodeId: number;
  readonly peerUrls: readonly string[];
  /** Where clients of etcd find it; none for a node that serves none. */
  readonly clientUrls: readonly string[];
}

/** How the group that holds the store stands. */
export interface EtcdStatus {
  /** 0 while there is none, or this node is cut off from it. */
  readonly leaderId: number;
  readonly term: number;
  readonly index: number;
}

/** What the endpoint needs of the node that it runs on. */
export interface EtcdHost {
  readonly access: EtcdAccess;
  readonly clusterId: string;
  readonly nodeId: number;
  /** Of a flat store, see `KvStateMachine.flat`. Rejects while there is none. */
  store(): Promise<KvClient>;
  /** Never rejects. A node without a replica asks the others. */
  status(): Promise<EtcdStatus>;
  /** Bytes that the store takes on the disk of this node; 0 without a replica. Never rejects. */
  diskBytes(): Promise<number>;
  /** The newest term of that group that this node has heard of; 0 for none. */
  term(): number;
  /** Resolves when another member leads the group of the store. */
  moveLeader(nodeId: number): Promise<void>;
  /** Never rejects. */
  members(): Promise<readonly EtcdMember[]>;
}
