import type { Freshness, Proposal, ReadWaiter } from "@dt/raft";
import type { KvResult } from "../state-machine.ts";

/** What the handlers need of a group. RaftGroup of @dt/raft has it; so has anything else that orders entries. */
export interface GroupHandle {
  /** What the group applies its entries to; compared with what `addKvCommands` is given. */
  readonly stateMachine?: unknown;
  /** Why the group runs no more; null or undefined while it does. */
  readonly stopped?: unknown;
  /** Clients join their puts only where an entry takes many. Without it one does. */
  readonly options?: { readonly maxEntryBytes?: number };
  /**
   * At which level the group works; watches need one of 1. Without it they are served at any, and end at the first write below
   * it. And whether this node leads, in which term: without that leases end only when they are revoked.
   */
  status?(): {
    readonly level: number;
    readonly role?: string | undefined;
    readonly term?: number | undefined;
  };
  /** Copies the payload before it returns; `proposal` is answered then or later. */
  propose(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<KvResult>,
  ): void;
  /** Whether the state machine may be read right now as a linearizable read. */
  canReadNow(): boolean;
  /**
   * Calls back when the state machine may be read as a linearizable read. With `mayAskLeader` a node that does not
   * lead asks who does instead of refusing.
   */
  read(waiter: ReadWaiter, mayAskLeader?: boolean): void;
  /** How old the state machine may be. */
  freshness(): Freshness;
}
