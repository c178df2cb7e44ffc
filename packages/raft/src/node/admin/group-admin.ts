import type { ConfigRequest, MemberTarget } from "../../core/membership/config-request.ts";
import { InputKind } from "../../core/input.ts";
import type { NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { RaftError } from "../../errors.ts";
import { type PendingAdminRequests, DONE } from "./pending-admin-requests.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import { limitTarget, MemberChange } from "./member-change.ts";

/** Options for `RaftGroup.changeMembers`. */
export interface ChangeOptions {
  /**
   * Timeout in milliseconds; must be positive. Entries appended before the timeout may still take
   * effect. Default 60,000.
   */
  readonly timeoutMs?: number;
  /** Promotes nodes to voters even if they have not caught up. */
  readonly force?: boolean;
  /**
   * Allows former members to rejoin, either with their data or, after `RaftServer.removeGroup`, without it. A node
   * whose data directory was lost or replaced needs a new id. Default false: a removed id is rejected.
   */
  readonly mayReturn?: boolean;
  /** Applies the target to these nodes only, so that it cannot undo a concurrent change of others. Empty means all. @internal */
  readonly only?: readonly NodeId[];
  /** Keeps the ids of the observers that leave usable. They must never have been voters. @internal */
  readonly isUndo?: boolean;
  /**
   * Records a new history from this time, so that the removed nodes are abandoned. It discards no entry. The caller must
   * repeat the change until it succeeds, because a client that has met the history rejects the nodes that lack it.
   * @internal
   */
  readonly historyStartMs?: number;
  /** Stops waiting for nodes to catch up, as `timeoutMs` does. A step already in progress continues. */
  readonly signal?: AbortSignal | undefined;
}

export interface AdminDeps {
  readonly core: RaftCore;
  readonly stateless?: (ids: readonly NodeId[]) => Promise<NodeId[]> | null;
  readonly nowMs: () => number;
  readonly adminRequests: PendingAdminRequests;
  readonly options: Pick<ResolvedGroupOptions, "electionTimeoutMaxMs">;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/**
 * Election timeouts allowed for a takeover. The first round ends by reading the witness record, which raises the term.
 */
const TAKEOVER_ROUNDS = 10;

/**
 * A group's admin operations. Each submits a request to the core and then checks for its result after
 * every turn. Any operation can be retried after an error without undoing completed steps.
 */
export class GroupAdmin {
  readonly #deps: AdminDeps;
  readonly #adminRequests: PendingAdminRequests;

  constructor(deps: AdminDeps) {
    this.#deps = deps;
    this.#adminRequests = deps.adminRequests;
  }

  /** Transfers leadership to `to`, or to the most up-to-date voter if it is 0. Resolves with the new leader's id. */
  async transfer(to: NodeId): Promise<NodeId> {
    const { core, nowMs, options } = this.#deps;
    if (core.role === Role.leader && core.leaderId === to && core.transferTo === 0) {
      // Rejects if the group has stopped.
      await this.#adminRequests.until(() => DONE);
      return to;
    }
    if (core.isStalled(to)) {
      throw new RaftError({ code: "DT_RAFT_TRANSFER_FAILED", to, isStalled: true });
    }
    await this.#adminRequests.ask((token) => ({ kind: InputKind.transfer, token, to }));
    const { term } = core;
    const deadlineMs = nowMs() + 2 * options.electionTimeoutMaxMs;
    await this.#adminRequests.until(() => {
      if (core.role !== Role.leader || core.term !== term) {
        if (core.leaderId !== 0) {
          return DONE;
        }
        return nowMs() < deadlineMs
          ? null
          : { error: new RaftError({ code: "DT_RAFT_TRANSFER_FAILED", to }) };
      }
      return core.transferTo === 0
        ? { error: new RaftError({ code: "DT_RAFT_TRANSFER_FAILED", to }) }
        : null;
    });
    return core.leaderId;
  }

  /** Campaigns even though this node may lack committed entries. Resolves when it is the leader. */
  async takeOver(): Promise<void> {
    const { core, nowMs, options } = this.#deps;
    await this.#adminRequests.ask((token) => ({ kind: InputKind.campaign, token, mayLose: true }));
    const deadlineMs = nowMs() + TAKEOVER_ROUNDS * options.electionTimeoutMaxMs;
    await this.#adminRequests.until(() => {
      if (core.role === Role.leader && core.isReadable) {
        return DONE;
      }
      return nowMs() < deadlineMs
        ? null
        : { error: new RaftError({ code: "DT_RAFT_CANNOT_CAMPAIGN" }) };
    });
  }

  /** Resolves with the index of the configuration when it is committed. */
  async step(request: ConfigRequest): Promise<number> {
    // Capture the term now. By the time of the response, a later term may have replaced the entry at that index.
    const { role, term, configuration } = this.#deps.core;
    // Index 0 is the initial configuration, which was never prepared.
    if (role === Role.leader && request.action !== "prepare" && !(request.prepareIndex > 0)) {
      throw this.#adminRequests.errorOf({ reason: "prepareIndex", active: configuration.index });
    }
    const { index } = await this.#adminRequests.ask((token) => ({
      kind: InputKind.changeConfig,
      token,
      request,
    }));
    await this.#committed(index, term);
    return index;
  }

  /** Changes the members to `target`; see `MemberChange`. The timeout runs from `beganMs`. */
  async change(target: MemberTarget, beganMs: number, options: ChangeOptions = {}): Promise<void> {
    const { timeoutMs = DEFAULT_TIMEOUT_MS, force = false, mayReturn = false, signal } = options;
    if (!(timeoutMs > 0)) {
      throw new RaftError({
        code: "DT_RAFT_OPTIONS",
        problems: [`timeoutMs: ${timeoutMs} is not a number above 0`],
      });
    }
    const { core, nowMs, stateless } = this.#deps;
    const transfer = (to: NodeId): Promise<NodeId> => this.transfer(to);
    const parts = { core, adminRequests: this.#adminRequests, nowMs, transfer, stateless };
    const rules = {
      ...options,
      deadlineMs: beganMs + timeoutMs,
      isForced: force,
      mayReturn,
      signal,
    };
    await new MemberChange(
      parts,
      () => limitTarget(target, options.only, core.configuration),
      rules,
    ).run();
  }

  #committed(index: number, term: number): Promise<void> {
    const { core } = this.#deps;
    return this.#adminRequests.until(() => {
      if (core.commitIndex >= index && core.term === term) {
        return DONE;
      }
      return core.role === Role.leader && core.term === term
        ? null
        : { error: new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term }) };
    });
  }
}
