import type { NodeId } from "../../core/message.ts";

/** One start of a node, as its data directory counts them. */
export interface StoreStart {
  /** From 1 on. */
  readonly number: number;
  /** Random ids of this start and of those before, the latest first: 16 hexadecimal digits each, at least one. */
  readonly ids: readonly string[];
}

/**
 * Remembers which store, that is which data directory, each member came with. A member that comes with
 * another one has lost what it promised: as long as it has its old id it must neither vote nor acknowledge.
 */
export interface StoreRegistry {
  /** Of this node's own directory: 32 hexadecimal digits, made with the directory. */
  readonly ownStore: string;
  /** The store that a member came with first; null for one that was not seen yet. */
  knownStore(nodeId: NodeId): string | null;
  /** Takes effect at once and is durable soon. */
  remember(nodeId: NodeId, store: string): void;
  /** This start of the node; null where the others may not compare it. */
  readonly ownStart?: StoreStart | null;
  /** The start that a member came with last, with its id alone; null for none. Without it starts are not compared. */
  knownStart?(nodeId: NodeId): StoreStart | null;
  /** Takes effect at once and is durable soon. */
  rememberStart?(nodeId: NodeId, start: StoreStart): void;
  /** The history that this directory belongs to: 32 hexadecimal digits, new with each restore of a backup; null before. */
  readonly ownHistory?: string | null;
  /**
   * Begins to take over a member's history: `ownHistory` shows it when it is durable. False when this directory has
   * entries of another one. Without it histories are not compared.
   */
  takeHistory?(history: string): boolean;
}
