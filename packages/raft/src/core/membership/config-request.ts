import type { Member } from "../../entry/config-payload.ts";
import type { NodeId } from "../message.ts";

export type { Member } from "../../entry/config-payload.ts";

/** The ids of a group's voters and observers (non-voting members). */
export interface MemberLists {
  readonly voters: readonly NodeId[];
  readonly observers: readonly NodeId[];
}

/** The target membership of a change. */
export interface MemberTarget {
  readonly voters: readonly Member[];
  readonly observers: readonly Member[];
  /** Node id of the witness; 0 = none. Default: the current witness. */
  readonly witness?: NodeId | undefined;
}

/** One step of a membership change. Every step is idempotent and can be retried after a lost response. */
export type ConfigRequest =
  | {
      readonly action: "prepare";
      /** The expected current members. Guards against concurrent changes. */
      readonly old: MemberLists;
      readonly next: MemberLists;
      /** Addresses of new members and of members that moved. */
      readonly members: readonly Member[];
      /** Whichever node is leader leaves the joint configuration automatically once it is committed. */
      readonly leavesByItself: boolean;
      /**
       * Skips the checks that new voters have caught up and that enough voters are reachable. The
       * group may be unavailable until they are.
       */
      readonly isForced: boolean;
      /**
       * Allows removed nodes to rejoin. They still honor their earlier votes and acknowledgements,
       * see `RaftLog.remove`.
       */
      readonly mayReturn?: boolean;
      /** The observers that leave have never been voters, so their ids are not recorded as removed. */
      readonly isUndo?: boolean;
      /** The next voters that are witnesses and have no log. Default: the current witnesses. */
      readonly witnesses?: readonly NodeId[];
      /** Dry run: checks that enough voters are reachable, but appends nothing. */
      readonly isTrial?: boolean;
      /** See `ChangeOptions`. @internal */
      readonly historyStartMs?: number | undefined;
    }
  | { readonly action: "commit"; readonly prepareIndex: number }
  | { readonly action: "abort"; readonly prepareIndex: number };

/** The reason why an admin request was rejected. Nothing was appended or changed. */
export type AdminRejection =
  | { readonly reason: "notLeader" }
  /** The leader has not yet committed an entry of its own term. This is temporary. */
  | { readonly reason: "notReady" }
  /** Another change is in progress: its configuration at `index` is joint or uncommitted. */
  | { readonly reason: "pending"; readonly index: number }
  | { readonly reason: "transferring"; readonly to: NodeId }
  /** The current members differ from those that the request expects. */
  | {
      readonly reason: "oldMembers";
      readonly voters: readonly NodeId[];
      readonly observers: readonly NodeId[];
    }
  | { readonly reason: "invalid"; readonly problems: readonly string[] }
  /** These new voters are unresponsive or lag too far behind. */
  | { readonly reason: "behind"; readonly ids: readonly NodeId[] }
  /**
   * These voters have not responded within an election timeout. Without them, the old or the new voters have no quorum.
   */
  | { readonly reason: "silent"; readonly ids: readonly NodeId[] }
  /** No change was prepared at this index. `active` is the index of the current configuration. */
  | { readonly reason: "prepareIndex"; readonly active: number }
  /** The joint configuration is not committed yet. This is temporary. */
  | { readonly reason: "notCommitted"; readonly index: number }
  /** The transfer target must be another voter. */
  | { readonly reason: "target"; readonly to: NodeId }
  /** This node is not a voter, has not applied a committed configuration, or is bound by a leader's lease. */
  | { readonly reason: "cannotCampaign" };

/** The result of the admin request with this token. */
export interface AdminResponse {
  readonly token: number;
  /** Index of the configuration that the request created or found; 0 for other requests and for rejections. */
  readonly index: number;
  readonly refusal: AdminRejection | null;
}
