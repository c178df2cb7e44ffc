import { ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import type { RpcError } from "@dt/rpc";
import type { Member, MemberTarget } from "../core/membership/config-request.ts";
import type { NodeId } from "../core/message.ts";
import { RaftError, checker } from "../errors.ts";
import type { GroupStatus } from "../gen/raft.ts";
import {
  decodeAdminReply,
  encodeAdminRequest,
  type AdminReply,
  type AdminRequest,
  type MemberSet,
} from "../transport/wire/admin-codec.ts";
import { ADMIN_COMMAND } from "../transport/wire/commands.ts";
import type { RaftClient } from "./raft-client.ts";

const ADMIN_CALL_RULES: OptionRules<AdminCallOptions> = { timeoutMs: ANY };
const PREPARED_CHANGE_RULES: OptionRules<PreparedChange> = {
  oldVoters: ANY,
  oldObservers: ANY,
  next: ANY,
  force: FLAG,
};
const CHANGE_MEMBERS_RULES: OptionRules<ChangeMembersOptions> = {
  force: FLAG,
  mayReturn: FLAG,
  only: ANY,
  isUndo: FLAG,
  timeoutMs: ANY,
};

/** Options for a `RaftAdmin` call. */
export interface AdminCallOptions {
  /** Timeout for the whole call in milliseconds. Default 60,000. */
  readonly timeoutMs?: number;
}

/** Options for `RaftAdmin.changeMembers`. */
export interface ChangeMembersOptions extends AdminCallOptions {
  /** Promotes nodes to voters even if they have not caught up. The group may stall until they do. Default false. */
  readonly force?: boolean;
  /** Allows former members to rejoin; see `ChangeOptions.mayReturn`. Default false. */
  readonly mayReturn?: boolean;
  /** See `ChangeOptions.only`. @internal */
  readonly only?: readonly NodeId[];
  /** See `ChangeOptions.isUndo`. @internal */
  readonly isUndo?: boolean;
}

/** The input of `RaftAdmin.prepareConfigChange`: the expected current members and the new ones. */
export interface PreparedChange {
  readonly oldVoters: readonly NodeId[];
  readonly oldObservers: readonly NodeId[];
  readonly next: MemberTarget;
  readonly force?: boolean;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/**
 * A membership change reserves this fraction of its timeout, up to the limit, so the leader can report what blocks it.
 */
const RESPONSE_PART = 0.2;
const MAX_RESPONSE_MS = 1000;
/** The maximum timeout that a request can carry. */
const MAX_CHANGE_MS = 0x7fff_ffff;

/**
 * Administers one group through its leader. Calls are retried on a new leader as needed, and the
 * caller may retry after any error without undoing completed steps. Calls reject with a `RaftError`,
 * or with an `RpcError` whose `remoteCode` is the leader's reason for the rejection.
 */
export class RaftAdmin {
  readonly #client: RaftClient;
  readonly #groupId: number;

  constructor(client: RaftClient, groupId: number) {
    this.#client = client;
    this.#groupId = groupId;
  }

  /** Returns the leader's view of the group, including the members and their replication progress. */
  async status(options?: AdminCallOptions): Promise<GroupStatus> {
    checker.checkOptions(options, ADMIN_CALL_RULES);
    const { status } = await this.#call({ ...NOTHING, look: {} }, options?.timeoutMs);
    if (status === undefined) {
      throw new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command: ADMIN_COMMAND });
    }
    return status;
  }

  /**
   * Performs a complete membership change. Resolves when the final configuration is committed. Only one
   * change runs at a time, and only after the leader has committed an entry in its term. A leader that is
   * being removed transfers leadership first. A removed node stops campaigning once another member informs
   * it of the removal.
   */
  async changeMembers(target: MemberTarget, options: ChangeMembersOptions = {}): Promise<void> {
    checker.checkOptions(options, CHANGE_MEMBERS_RULES);
    const timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    const responseMs = Math.min(timeoutMs * RESPONSE_PART, MAX_RESPONSE_MS);
    const endMs = performance.now() + timeoutMs - responseMs;
    const change = {
      target: setOf(target),
      force: options.force === true,
      mayReturn: options.mayReturn === true,
      isUndo: options.isUndo === true,
      only: [...(options.only ?? [])],
      /** Evaluated per attempt, so that a new leader gets the remaining time. */
      get timeoutMs(): number {
        const leftMs = Math.ceil(endMs - performance.now());
        // 0 selects the leader's default.
        return timeoutMs === 0 ? 0 : Math.min(Math.max(1, leftMs), MAX_CHANGE_MS);
      },
    };
    await this.#call({ ...NOTHING, change }, timeoutMs);
  }

  /**
   * Enters a joint configuration. Resolves with its index when it is committed. Until you commit or abort
   * it, commits need a majority of both the old and the new voters. A new leader finishes only a joint
   * configuration that `changeMembers` started. All three steps are idempotent.
   */
  async prepareConfigChange(change: PreparedChange, options?: AdminCallOptions): Promise<number> {
    checker.checkOptions(options, ADMIN_CALL_RULES);
    checker.checkOptions(change, PREPARED_CHANGE_RULES);
    const prepare = {
      oldVoters: [...change.oldVoters],
      oldObservers: [...change.oldObservers],
      next: setOf(change.next),
      force: change.force === true,
    };
    return (await this.#call({ ...NOTHING, prepare }, options?.timeoutMs)).index;
  }

  /** Leaves the joint configuration at `prepareIndex` and adopts the new members. */
  async commitConfigChange(prepareIndex: number, options?: AdminCallOptions): Promise<number> {
    checker.checkOptions(options, ADMIN_CALL_RULES);
    const commit = { prepareIndex };
    return (await this.#call({ ...NOTHING, commit }, options?.timeoutMs)).index;
  }

  /** Leaves the joint configuration at `prepareIndex` and reverts to the old members. */
  async abortConfigChange(prepareIndex: number, options?: AdminCallOptions): Promise<number> {
    checker.checkOptions(options, ADMIN_CALL_RULES);
    const abort = { prepareIndex };
    return (await this.#call({ ...NOTHING, abort }, options?.timeoutMs)).index;
  }

  /**
   * Transfers leadership to a voter, or to the most up-to-date one if `to` is 0. Resolves with the new leader's id, also
   * if `to` already leads.
   */
  async transferLeadership(to: NodeId = 0, options?: AdminCallOptions): Promise<NodeId> {
    checker.checkOptions(options, ADMIN_CALL_RULES);
    // Without a target, a retry would take leadership away from the new leader.
    const request = { ...NOTHING, transfer: { to } };
    return (await this.#call(request, options?.timeoutMs, to !== 0)).leaderId;
  }

  #call(
    request: AdminRequest,
    timeoutMs: number = DEFAULT_TIMEOUT_MS,
    idempotent: boolean = true,
  ): Promise<AdminReply> {
    return this.#client.call(
      ADMIN_COMMAND,
      this.#groupId,
      encodeAdminRequest,
      request,
      decodeAdminReply,
      { timeoutMs, idempotent, toError: unchanged },
    );
  }
}

const NOTHING: AdminRequest = {
  change: undefined,
  prepare: undefined,
  commit: undefined,
  abort: undefined,
  transfer: undefined,
  look: undefined,
};

function unchanged(error: RpcError): Error {
  return error;
}

function setOf({ voters, observers }: MemberTarget): MemberSet {
  return { voters: voters.map(addressOf), observers: observers.map(addressOf) };
}

function addressOf({ nodeId, host, port }: Member): { nodeId: number; host: string; port: number } {
  return { nodeId, host, port };
}
