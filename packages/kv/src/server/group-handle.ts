import type { Freshness, Proposal, ReadWaiter } from "@dt/raft";
import type { KvResult } from "../state-machine.ts";

/**
 * The interface that the request handlers need from a group. `RaftGroup` from `dt/raft` implements
 * it, as can anything else that orders entries.
 */
export interface GroupHandle {
  /** The state machine that the group applies entries to. `addKvCommands` checks it against its argument. */
  readonly stateMachine?: unknown;
  /** Distinguishes the group from others that had its id. Without it, a watch may resume in such a group and skip changes. */
  readonly incarnation?: number | undefined;
  /** Why the group has stopped, or null or undefined while it runs. */
  readonly stopped?: unknown;
  /** Clients join puts only if `maxEntryBytes` is large enough. If it is omitted, there is no limit. */
  readonly options?: { readonly maxEntryBytes?: number };
  /**
   * Returns the group's feature level, and this node's role and term. Watches require level 1.
   * Without this method, watches are accepted at any level and end at the first write below level
   * 1. Without the role and term, leases never expire and must be revoked.
   */
  status?(): {
    readonly level: number;
    readonly role?: string | undefined;
    readonly term?: number | undefined;
  };
  /** Proposes an entry. Copies the payload before returning, and settles `proposal` synchronously or later. */
  propose(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<KvResult>,
  ): void;
  /** Whether the request being handled is a session call that was already applied. @internal */
  isRetry?(): boolean;
  /** Whether this replica knows that it is not a member of the group. @internal */
  readonly isOutside?: boolean;
  /** Calls `listener` whenever `isOutside` becomes true. @internal */
  onOutside?(listener: () => void): void;
  /** Whether a linearizable read can be served from the state machine immediately. */
  canReadNow(): boolean;
  /**
   * Calls the waiter when a linearizable read can be served. With `mayAskLeader`, a non-leader gets
   * a read index from the leader instead of rejecting.
   */
  read(waiter: ReadWaiter, mayAskLeader?: boolean): void;
  /** Reports how stale the state machine may be. */
  freshness(): Freshness;
}
