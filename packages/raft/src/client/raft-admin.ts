import type { RpcError } from "@dt/rpc";
import type { Member, MemberTarget } from "../core/membership/config-request.ts";
import type { NodeId } from "../core/message.ts";
import { RaftError } from "../errors.ts";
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

export interface AdminCallOptions {
  /** Milliseconds for the whole call. Default 60 000. */
  readonly timeoutMs?: number;
}

export interface ChangeMembersOptions extends AdminCallOptions {
  /** Make voters of nodes that have not caught up: the group may stand still until they have. Default false. */
  readonly force?: boolean;
  /** Take nodes back that were members before, see `ChangeOptions` of a group. Default false. */
  readonly mayReturn?: boolean;
}

export interface PreparedChange {
  readonly oldVoters: readonly NodeId[];
  readonly oldObservers: readonly NodeId[];
  readonly next: MemberTarget;
  readonly force?: boolean;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** A change of members leaves this part of its time, within the limit, for the answer that says what holds it up. */
const RESPONSE_PART = 0.2;
const MAX_RESPONSE_MS = 1000;
/** The longest time that a request can carry. */
const MAX_CHANGE_MS = 0x7fff_ffff;

/**
 * Administration of one group, by way of its leader. Every call is repeated at the next leader when it has to be,
 * and may be repeated after any error: what is done stays done. Rejects with a `RaftError`, or with an `RpcError`
 * whose `remoteCode` names why the leader refused.
 */
export class RaftAdmin {
  readonly #client: RaftClient;
  readonly #groupId: number;

  constructor(client: RaftClient, groupId: number) {
    this.#client = client;
    this.#groupId = groupId;
  }

  /** The group as its leader sees it: the members, and how far each is. */
  async status(options?: AdminCallOptions): Promise<GroupStatus> {
    const { status } = await this.#call({ ...NOTHING, look: {} }, options?.timeoutMs);
    if (status === undefined) {
      throw new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command: ADMIN_COMMAND });
    }
    return status;
  }

  /** The whole way to other members; resolves when they are decided and nothing is left to do. */
  async changeMembers(target: MemberTarget, options: ChangeMembersOptions = {}): Promise<void> {
    const timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    const answerMs = Math.min(timeoutMs * RESPONSE_PART, MAX_RESPONSE_MS);
    const endMs = performance.now() + timeoutMs - answerMs;
    const change = {
      target: setOf(target),
      force: options.force === true,
      mayReturn: options.mayReturn === true,
      /** Read for each attempt: the next leader has what is left. */
      get timeoutMs(): number {
        const leftMs = Math.ceil(endMs - performance.now());
        // 0 leaves the time to the leader.
        return timeoutMs === 0 ? 0 : Math.min(Math.max(1, leftMs), MAX_CHANGE_MS);
      },
    };
    await this.#call({ ...NOTHING, change }, timeoutMs);
  }

  /** Makes the configuration joint; resolves with its index when it is committed. */
  async prepareConfigChange(change: PreparedChange, options?: AdminCallOptions): Promise<number> {
    const prepare = {
      oldVoters: [...change.oldVoters],
      oldObservers: [...change.oldObservers],
      next: setOf(change.next),
      force: change.force === true,
    };
    return (await this.#call({ ...NOTHING, prepare }, options?.timeoutMs)).index;
  }

  /** Ends the joint configuration of that index in favour of the new members. */
  async commitConfigChange(prepareIndex: number, options?: AdminCallOptions): Promise<number> {
    const commit = { prepareIndex };
    return (await this.#call({ ...NOTHING, commit }, options?.timeoutMs)).index;
  }

  /** Ends the joint configuration of that index in favour of the old members. */
  async abortConfigChange(prepareIndex: number, options?: AdminCallOptions): Promise<number> {
    const abort = { prepareIndex };
    return (await this.#call({ ...NOTHING, abort }, options?.timeoutMs)).index;
  }

  /** Makes a voter the leader, 0 = the one that has most of the log; resolves with who leads. */
  async transferLeadership(to: NodeId = 0, options?: AdminCallOptions): Promise<NodeId> {
    // Repeated without a name, it would take the lead from whoever has just got it.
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
      { timeoutMs, idempotent, toError: asItIs },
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

function asItIs(error: RpcError): Error {
  return error;
}

function setOf({ voters, observers }: MemberTarget): MemberSet {
  return { voters: voters.map(addressOf), observers: observers.map(addressOf) };
}

function addressOf({ nodeId, host, port }: Member): { nodeId: number; host: string; port: number } {
  return { nodeId, host, port };
}
