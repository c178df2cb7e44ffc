import type { NodeId } from "../../core/message.ts";

/** One start of a node, as recorded in its data directory. */
export interface StoreStart {
  /** The start count, beginning at 1. */
  readonly number: number;
  /**
   * The random ids of this and earlier starts, newest first. There is at least one, and each has 16 hexadecimal digits.
   */
  readonly ids: readonly string[];
}

/** The founding of a cluster. Every node stores a copy. @internal */
export interface ClusterRecord {
  /** 32 random hexadecimal digits. */
  readonly id: string;
  /** Unix milliseconds. */
  readonly foundedMs: number;
  /** The store of each initial member. Empty for one without a data directory. */
  readonly founders: Readonly<Record<NodeId, string>>;
  /** Whether the founding node required logins. */
  readonly hasLogins?: boolean | undefined;
}

/** A node of an older cluster has dialed this one. @internal */
export interface StopReason {
  /** 0 if unknown. */
  readonly peerId: NodeId;
}

/** What a data directory knew about its cluster when it was opened. @internal */
export interface FoundingStore {
  readonly record: ClusterRecord | null;
  /** A record exists, but cannot be read. */
  readonly isCorrupt: boolean;
  /** Some group has a term above 0. */
  readonly hasVoted: boolean;
  /** Whether the node has been connected to another member by now. */
  readonly hasPeers: () => boolean;
  readonly stop: StopReason | null;
  /** The path of the file that holds `stop`. */
  readonly stopFile: string;
  /** Stores the record durably. */
  keep(record: ClusterRecord): Promise<void>;
  keepStop(reason: StopReason): Promise<void>;
}

/**
 * Records the store (data directory) of each member. A member with a different store has lost its
 * votes and entries, so it must not vote or acknowledge under its old id.
 */
export interface StoreRegistry {
  /** The id of this node's data directory: 32 hexadecimal digits, generated when it was created. */
  readonly ownStore: string;
  /** @internal */
  readonly founding?: FoundingStore;
  /** Returns the first store seen for a member, or null if the member is new. */
  knownStore(nodeId: NodeId): string | null;
  /** Records a member's store. Takes effect immediately and is persisted asynchronously. */
  remember(nodeId: NodeId, store: string): void;
  /** This node's current start, or null if other members must not compare it. */
  readonly ownStart?: StoreStart | null;
  /**
   * Returns a member's last seen start, with only that start's id, or null. Without this method,
   * starts are not compared.
   */
  knownStart?(nodeId: NodeId): StoreStart | null;
  /** Records a member's start. Takes effect immediately and is persisted asynchronously. */
  rememberStart?(nodeId: NodeId, start: StoreStart): void;
  /**
   * The id of this directory's history: 32 hexadecimal digits, new with each backup restore. Null
   * before the first restore.
   */
  readonly ownHistory?: string | null;
  /**
   * Starts to adopt a member's history; `ownHistory` changes once that is durable. Returns false if this
   * directory has entries of another history. Without this method, histories are not compared.
   */
  takeHistory?(history: string): boolean;
}
