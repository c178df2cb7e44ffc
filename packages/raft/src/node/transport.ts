import type { Message, NodeId } from "../core/message.ts";
import type { SendQueues } from "../core/replication/send-queues.ts";
import type { Member } from "../entry/config-payload.ts";
import type { InspectReply, InspectRequest } from "../gen/raft.ts";
import type { EntryResponse, EntryRequest } from "./recovery/entry-fetch.ts";

/** A group's interface for receiving from a transport. */
export interface TransportReceiver {
  /** True for a placeholder of a group that is not open yet. Client requests are rejected. */
  readonly isStandIn?: boolean;
  /** True if the receiver releases the memory of batches for reuse; see `EntryBatch.memory`. */
  readonly reusesMemory?: boolean;
  /** The group's incarnation. Messages and requests for other incarnations are not delivered. Default 1. */
  readonly incarnation?: number | undefined;
  /** Messages arrive in the order sent, within one connection. */
  onMessage(message: Message): void;
  /** Messages to `peer` may have been lost. */
  onUnreachable(peer: NodeId): void;
  /** A connection to `peer` was refused, so its process has probably ended. @internal */
  onRefused?(peer: NodeId): void;
  /** Nothing listens at the address of `peer`, and it has no connection to this node. See `leaderPriority`. @internal */
  onDown?(peer: NodeId, priority?: (nodeId: NodeId, groupId: number) => number): void;
  /** Serves a member that has lost entries. Never rejects. */
  onFetch?(request: EntryRequest): Promise<EntryResponse>;
  /** Describes this replica to another member. Never rejects. */
  onInspect?(request: InspectRequest): Promise<InspectReply>;
}

/**
 * Carries messages between the members of many groups. Delivery is best effort: a message may be lost, which is
 * reported through `onUnreachable`, but is never altered. All calls and deliveries occur on one thread.
 */
export interface RaftTransport {
  /**
   * All nodes that this one has met run in its process, as in an application's tests with fake timers. Their clock cannot differ
   * from its own, so earlier readings of it must not outvote a change.
   * @internal
   */
  readonly hasOneClock?: boolean;
  /** @internal */
  readonly sendQueues?: SendQueues;
  /** True if `send` copies a message's bytes before it returns, so that their memory can be reused. */
  readonly encodesAtOnce?: boolean;
  /**
   * Returns false if the message was dropped because the peer is not connected or its queue is
   * full. `incarnation` is sent with the message and defaults to 1. An append with `isUrgent` may overtake those without it.
   */
  send(groupId: number, message: Message, incarnation?: number, isUrgent?: boolean): boolean;
  /**
   * Fetches lost entries from a member. Rejects if it does not respond. Without this method, logs cannot be repaired.
   */
  fetch?(groupId: number, peer: NodeId, request: EntryRequest): Promise<EntryResponse>;
  /**
   * Asks a member for its capabilities or its digest, ahead of the entries sent later. Resolves with null if it does not
   * respond. Without this method, replicas are not compared.
   */
  inspect?(groupId: number, peer: NodeId, request: InspectRequest): Promise<InspectReply | null>;
  register(groupId: number, receiver: TransportReceiver): void;
  /** Sets a group's members. Connects to new nodes and releases those that no group uses. */
  setMembers(groupId: number, members: readonly Member[]): void;
  /**
   * Rejects connections with members of this group that do not support feature level `level`.
   * Without this method, all are accepted.
   */
  setLevel?(groupId: number, level: number): void;
  /** Resolves with the highest feature level that any node supports, or null if it is unreachable. Never rejects. */
  levelOf?(member: Member): Promise<number | null>;
  /** The largest entry payload that all these members can receive, based on their known limits. Default: no limit. */
  maxPayloadBytes?(members: readonly Member[]): number;
  unregister(groupId: number): void;
}
