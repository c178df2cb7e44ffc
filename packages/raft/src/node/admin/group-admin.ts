import type { ConfigRequest, MemberTarget } from "../../core/membership/config-request.ts";
import { InputKind } from "../../core/input.ts";
import type { NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { RaftError } from "../../errors.ts";
import { type PendingAdminRequests, DONE } from "./pending-admin-requests.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import { MemberChange } from "./member-change.ts";

export interface ChangeOptions {
  /**
   * Milliseconds until a step that is in flight is given up, above 0; what was appended may still take effect.
   * Default 60 000.
   */
  readonly timeoutMs?: number;
  /** Make voters of nodes that have not caught up. */
  readonly force?: boolean;
  /**
   * Take nodes back that were members before: with their data, or without it after `RaftServer.removeGroup`. One whose data
   * directory was lost or replaced needs a new id. Default false: an id that was removed stays out.
   */
  readonly mayReturn?: boolean;
  /** Ends the wait for nodes that have to catch up, as `timeoutMs` does. A step that is in flight goes on. */
  readonly signal?: AbortSignal | undefined;
}

export interface AdminDeps {
  readonly core: RaftCore;
  readonly nowMs: () => number;
  readonly adminRequests: PendingAdminRequests;
  readonly options: Pick<ResolvedGroupOptions, "electionTimeoutMaxMs">;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** The first one ends with a look at the record, which raises the term. */
const TAKEOVER_ROUNDS = 10;

/**
 * What administrators ask of one group, as promises: hands requests to the core, and looks after every turn
 * whether what they wait for has come. Every call may be repeated after an error: what is done stays done.
 */
export class GroupAdmin {
  readonly #deps: AdminDeps;
  readonly #adminRequests: PendingAdminRequests;

  constructor(deps: AdminDeps) {
    this.#deps = deps;
    this.#adminRequests = deps.adminRequests;
  }

  /** Makes `to`, or with 0 the voter that has most of the log, the leader; resolves with who leads. */
  async transfer(to: NodeId): Promise<NodeId> {
    const { core, nowMs, options } = this.#deps;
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

  /** Stands for election although committed entries may be missing here; resolves when this node leads. */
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
    // When the answer is heard, the node may be in a later term, and another entry stand at the index.
    const { role, term, configuration } = this.#deps.core;
    // The configuration of the start is at 0, and nobody prepared it.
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

  /** Makes `target` the members, see `MemberChange`. Its time counts from `beganMs`. */
  async change(target: MemberTarget, beganMs: number, options: ChangeOptions = {}): Promise<void> {
    const { timeoutMs = DEFAULT_TIMEOUT_MS, force = false, mayReturn = false, signal } = options;
    if (!(timeoutMs > 0)) {
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [`timeoutMs: ${timeoutMs}`] });
    }
    const { core, nowMs } = this.#deps;
    const transfer = (to: NodeId): Promise<NodeId> => this.transfer(to);
    const parts = { core, adminRequests: this.#adminRequests, nowMs, transfer };
    const rules = { deadlineMs: beganMs + timeoutMs, isForced: force, mayReturn, signal };
    await new MemberChange(parts, target, rules).run();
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
