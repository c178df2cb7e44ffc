import type { Message, NodeId } from "../core/message.ts";
import type { Member } from "../entry/config-payload.ts";
import type { EntryResponse, EntryRequest } from "./recovery/entry-fetch.ts";

/** What a transport delivers to a group. */
export interface TransportReceiver {
  /** It stands in for a group that is not open yet: requests of clients are refused. */
  readonly isStandIn?: boolean;
  /** It gives the memory of batches back, see `EntryBatch.memory`. */
  readonly reusesMemory?: boolean;
  /** Of the group: it gets no message and no request of another one. Default 1. */
  readonly incarnation?: number | undefined;
  /** In the order in which the peer sent them, as long as its connection holds. */
  onMessage(message: Message): void;
  /** Messages to `peer` may have been lost. */
  onUnreachable(peer: NodeId): void;
  /** Another member has lost entries. Never rejects. */
  onFetch?(request: EntryRequest): Promise<EntryResponse>;
}

/**
 * Carries messages between the members of many groups. Best effort: messages may be lost, and then the
 * receiver's `onUnreachable` is called; they are never altered. Calls and deliveries happen on one thread.
 */
export interface RaftTransport {
  /** True for one that has taken the bytes of a message when `send` returns: their memory may hold other entries then. */
  readonly encodesAtOnce?: boolean;
  /**
   * False when the message was dropped at once, because the peer is not connected or its queue is full. `incarnation` of
   * the group goes with it, default 1.
   */
  send(groupId: number, message: Message, incarnation?: number): boolean;
  /** Asks a member for entries that were lost here. Rejects when it does not answer. Without it, nothing is repaired. */
  fetch?(groupId: number, peer: NodeId, request: EntryRequest): Promise<EntryResponse>;
  register(groupId: number, receiver: TransportReceiver): void;
  /** Where the members of a group are, from now on: connects to new ones, lets those go that no group has. */
  setMembers(groupId: number, members: readonly Member[]): void;
  /** Members of this group that know less than `level` get no connection from now on. Without it, all get one. */
  setLevel?(groupId: number, level: number): void;
  /** The highest level that a node knows, member or not; null when it cannot be asked. Never rejects. */
  levelOf?(member: Member): Promise<number | null>;
  /** The largest payload of an entry that all these members can receive, as far as their limits are known. Default: any. */
  maxPayloadBytes?(members: readonly Member[]): number;
  unregister(groupId: number): void;
}
