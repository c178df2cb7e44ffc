import type {
  ConfigRequest,
  MemberLists,
  MemberTarget,
} from "../../core/membership/config-request.ts";
import { problemsOf } from "../../core/membership/config-check.ts";
import { InputKind } from "../../core/input.ts";
import { isJoint, isSameSet, nodeIdOf } from "../../core/membership/membership.ts";
import type { NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { Member } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import { type PendingAdminRequests, DONE } from "./pending-admin-requests.ts";

export interface MemberChangeParts {
  readonly core: RaftCore;
  readonly adminRequests: PendingAdminRequests;
  readonly nowMs: () => number;
  /** Makes a voter the leader; rejects with DT_RAFT_TRANSFER_FAILED when it does not take over in time. */
  readonly transfer: (to: NodeId) => Promise<NodeId>;
}

export interface MemberChangeRules {
  readonly deadlineMs: number;
  readonly isForced: boolean;
  readonly mayReturn: boolean;
  /** Nobody is waited for any more when it is aborted. */
  readonly signal: AbortSignal | undefined;
}

/** Before a leader asks again whether a new voter has caught up. */
const RETRY_MS = 50;

type Prepare = Extract<ConfigRequest, { action: "prepare" }>;

/**
 * The whole way to other members: who is new follows first, and votes when it has caught up. A leader that is
 * not to vote any more hands over first, and then refuses with DT_RAFT_NOT_LEADER: the change goes on at the next one.
 */
export class MemberChange {
  readonly #parts: MemberChangeParts;
  readonly #target: MemberTarget;
  readonly #rules: MemberChangeRules;

  constructor(parts: MemberChangeParts, target: MemberTarget, rules: MemberChangeRules) {
    this.#parts = parts;
    this.#target = target;
    this.#rules = rules;
  }

  /** Resolves when the target are the members; may be repeated after an error: what is done stays done. */
  async run(): Promise<void> {
    const { core, adminRequests } = this.#parts;
    await this.#untilSettled();
    this.#assertMakesSense();
    if (!this.#rules.isForced) {
      await this.#prepare(this.#lists(), membersOf(this.#target), { isTrial: true });
      await this.#addObservers();
    }
    const ids = this.#target.voters.map(nodeIdOf);
    if (!ids.includes(core.id) && core.role === Role.leader) {
      const successors = ids.filter((id) => core.configuration.voters.includes(id));
      if (successors.length > 0) {
        await this.#handOverTo(successors);
        throw adminRequests.notLeader();
      }
    }
    await this.#prepare(this.#lists(), membersOf(this.#target), {
      isForced: this.#rules.isForced,
    });
    await this.#untilSettled();
    this.#assertMembers();
  }

  get #isOver(): boolean {
    const { deadlineMs, signal } = this.#rules;
    return signal?.aborted === true || this.#parts.nowMs() >= deadlineMs;
  }

  /** Who is to vote and is no member yet follows first. */
  async #addObservers(): Promise<void> {
    const { voters } = this.#target;
    const { configuration } = this.#parts.core;
    const known = [...configuration.voters, ...configuration.observers];
    const strangers = voters.filter(({ nodeId }) => !known.includes(nodeId));
    if (strangers.length === 0) {
      return;
    }
    const observers = [...configuration.observers, ...strangers.map(({ nodeId }) => nodeId)];
    const next = { voters: configuration.voters, observers };
    await this.#prepare(next, strangers, {});
    await this.#untilSettled();
  }

  /** One after the other is asked, and all of them again, until one leads: somebody slow today is no reason to fail. */
  async #handOverTo(successors: readonly NodeId[]): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      try {
        await this.#parts.transfer(successors[attempt % successors.length] as NodeId);
        return;
      } catch (error) {
        const isFailed = error instanceof RaftError && error.code === "DT_RAFT_TRANSFER_FAILED";
        if (!isFailed || this.#isOver) {
          throw error;
        }
      }
    }
  }

  /** Begins a change that the leader of the day ends; waits for who has to catch up first. */
  async #prepare(
    next: MemberLists,
    members: readonly Member[],
    how: Partial<Pick<Prepare, "isForced" | "isTrial">>,
  ): Promise<void> {
    for (;;) {
      const request = { ...this.#requestOf(next, members), ...how };
      const answer = await this.#parts.adminRequests.answer((token) => ({
        kind: InputKind.changeConfig,
        token,
        request,
      }));
      if (answer.refusal === null) {
        return;
      }
      const isWorthWaiting =
        answer.refusal.reason === "behind" || answer.refusal.reason === "notReady";
      if (!isWorthWaiting || this.#isOver) {
        throw this.#parts.adminRequests.errorOf(answer.refusal);
      }
      await this.#untilLater();
    }
  }

  /** No change is in flight: the active configuration is not joint, and committed. */
  #untilSettled(): Promise<void> {
    const { core, nowMs } = this.#parts;
    return this.#parts.adminRequests.until(() => {
      if (core.role !== Role.leader) {
        return { error: this.#parts.adminRequests.notLeader() };
      }
      const { configuration, commitIndex, isReadable } = core;
      if (isReadable && !isJoint(configuration) && configuration.index <= commitIndex) {
        return DONE;
      }
      return nowMs() < this.#rules.deadlineMs
        ? null
        : {
            error: this.#parts.adminRequests.errorOf({
              reason: "pending",
              index: configuration.index,
            }),
          };
    });
  }

  /** Some ticks later. */
  #untilLater(): Promise<void> {
    const { nowMs } = this.#parts;
    const fromMs = nowMs();
    return this.#parts.adminRequests.until(() => (nowMs() >= fromMs + RETRY_MS ? DONE : null));
  }

  /** Looks at all of it before the first step of several changes anything. */
  #assertMakesSense(): void {
    const { configuration } = this.#parts.core;
    const target = this.#target;
    const request = this.#requestOf(this.#lists(), membersOf(target));
    const problems = problemsOf(configuration, request);
    if (problems.length > 0) {
      throw this.#parts.adminRequests.errorOf({ reason: "invalid", problems });
    }
  }

  /** The guided step from the members of now. */
  #requestOf(next: MemberLists, members: readonly Member[]): Prepare {
    const { voters, observers } = this.#parts.core.configuration;
    return {
      action: "prepare",
      old: { voters, observers },
      next,
      members,
      leavesByItself: true,
      isForced: false,
      mayReturn: this.#rules.mayReturn,
      witnesses: this.#witnesses(),
    };
  }

  /** Of the members that there are to be. */
  #witnesses(): readonly NodeId[] {
    const { witness } = this.#target;
    if (witness === undefined) {
      return this.#parts.core.configuration.witnesses ?? [];
    }
    return witness === 0 ? [] : [witness];
  }

  #lists(): MemberLists {
    const { voters, observers } = this.#target;
    return {
      voters: [...voters.map(nodeIdOf), ...this.#witnesses()],
      observers: observers.map(nodeIdOf),
    };
  }

  /** Throws when somebody else ended the change otherwise. */
  #assertMembers(): void {
    const { voters, observers } = this.#parts.core.configuration;
    const target = this.#lists();
    const isThere = isSameSet(voters, target.voters) && isSameSet(observers, target.observers);
    if (!isThere) {
      throw this.#parts.adminRequests.errorOf({ reason: "oldMembers", voters, observers });
    }
  }
}

function membersOf({ voters, observers }: MemberTarget): readonly Member[] {
  return [...voters, ...observers];
}
