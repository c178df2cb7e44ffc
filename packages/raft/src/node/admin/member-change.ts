import type {
  ConfigRequest,
  MemberLists,
  MemberTarget,
} from "../../core/membership/config-request.ts";
import { problemsOf } from "../../core/membership/config-check.ts";
import { InputKind } from "../../core/input.ts";
import {
  isJoint,
  type Configuration,
  isSameSet,
  nodeIdOf,
} from "../../core/membership/membership.ts";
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
  /** Transfers leadership. Rejects with DT_RAFT_TRANSFER_FAILED if the voter does not take over in time. */
  readonly transfer: (to: NodeId) => Promise<NodeId>;
  /** See `ReplicaRepair.statelessAmong`. Such a node could not lead. */
  readonly stateless?: ((ids: readonly NodeId[]) => Promise<NodeId[]> | null) | undefined;
}

export interface MemberChangeRules {
  readonly deadlineMs: number;
  readonly isForced: boolean;
  readonly mayReturn: boolean;
  readonly isUndo?: boolean;
  readonly historyStartMs?: number;
  /** Stops waiting for nodes when aborted. */
  readonly signal: AbortSignal | undefined;
}

/** Interval between checks of whether a new voter has caught up. */
const RETRY_MS = 50;

type Prepare = Extract<ConfigRequest, { action: "prepare" }>;

/**
 * A complete membership change. New nodes join as observers and become voters once they have caught
 * up. A leader that will no longer vote first transfers leadership and then rejects with
 * DT_RAFT_NOT_LEADER, so that the caller continues the change on the new leader.
 */
export class MemberChange {
  readonly #parts: MemberChangeParts;
  readonly #target: () => MemberTarget;
  readonly #rules: MemberChangeRules;

  /** `target` is read for each step, because it can depend on the current members. */
  constructor(parts: MemberChangeParts, target: () => MemberTarget, rules: MemberChangeRules) {
    this.#parts = parts;
    this.#target = target;
    this.#rules = rules;
  }

  /** Resolves when the members match the target. Can be retried after an error without undoing completed steps. */
  async run(): Promise<void> {
    const { core, adminRequests } = this.#parts;
    await this.#untilSettled();
    this.#validate();
    if (!this.#rules.isForced) {
      await this.#prepare(() => this.#lastStep(), { isTrial: true });
      await this.#addObservers();
    }
    const ids = this.#target().voters.map(nodeIdOf);
    if (!ids.includes(core.id) && core.role === Role.leader) {
      const successors = ids.filter((id) => core.configuration.voters.includes(id));
      if (successors.length > 0) {
        await this.#transferTo(successors);
        throw adminRequests.notLeader();
      }
    }
    await this.#prepare(() => this.#lastStep(), { isForced: this.#rules.isForced });
    await this.#untilSettled();
    this.#assertMembers();
  }

  #isOver(): boolean {
    const { deadlineMs, signal } = this.#rules;
    return signal?.aborted === true || this.#parts.nowMs() >= deadlineMs;
  }

  /** Adds future voters that are not members yet as observers. */
  async #addObservers(): Promise<void> {
    const { voters } = this.#target();
    const { configuration } = this.#parts.core;
    const known = [...configuration.voters, ...configuration.observers];
    const newcomers = voters.filter(({ nodeId }) => !known.includes(nodeId));
    if (newcomers.length === 0) {
      return;
    }
    await this.#prepare(() => {
      const now = this.#parts.core.configuration;
      const ids = newcomers
        .map(nodeIdOf)
        .filter((id) => !now.voters.includes(id) && !now.observers.includes(id));
      return this.#requestOf(
        { voters: now.voters, observers: [...now.observers, ...ids] },
        newcomers,
      );
    }, {});
    await this.#untilSettled();
  }

  /** Tries the successors round-robin until one takes over, so that one slow node does not fail the change. */
  async #transferTo(successors: readonly NodeId[]): Promise<void> {
    const { adminRequests, core } = this.#parts;
    for (let attempt = 0; ; attempt++) {
      // A transfer to a stalled member fails immediately, so retrying it would spin.
      if (successors.every((id) => core.isStalled(id))) {
        await adminRequests.until(() =>
          this.#isOver() || !successors.every((id) => core.isStalled(id)) ? DONE : null,
        );
      }
      try {
        await this.#parts.transfer(successors[attempt % successors.length] as NodeId);
        return;
      } catch (error) {
        const isFailed = error instanceof RaftError && error.code === "DT_RAFT_TRANSFER_FAILED";
        if (!isFailed || this.#isOver()) {
          throw error;
        }
      }
    }
  }

  /**
   * Starts a change that the current leader, or its successor, completes automatically. Waits for lagging nodes first.
   */
  async #prepare(
    step: () => Prepare,
    how: Partial<Pick<Prepare, "isForced" | "isTrial">>,
  ): Promise<void> {
    for (;;) {
      const asking = how.isForced === false ? this.#parts.stateless?.(step().next.voters) : null;
      const ids = asking ? await asking : [];
      if (ids.length > 0) {
        if (this.#isOver()) {
          throw this.#parts.adminRequests.errorOf({ reason: "behind", ids });
        }
        await this.#untilLater();
        await this.#untilSettled();
        continue;
      }
      const request = { ...step(), ...how };
      const response = await this.#parts.adminRequests.submit((token) => ({
        kind: InputKind.changeConfig,
        token,
        request,
      }));
      if (response.refusal === null) {
        return;
      }
      const isWorthWaiting =
        response.refusal.reason === "behind" || response.refusal.reason === "notReady";
      if (!isWorthWaiting || this.#isOver()) {
        throw this.#parts.adminRequests.errorOf(response.refusal);
      }
      await this.#untilLater();
    }
  }

  /** Waits until the active configuration is committed and not joint. */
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

  /** Waits for RETRY_MS, rounded up to a tick. */
  #untilLater(): Promise<void> {
    const { nowMs } = this.#parts;
    const fromMs = nowMs();
    return this.#parts.adminRequests.until(() => (nowMs() >= fromMs + RETRY_MS ? DONE : null));
  }

  /** Validates the whole target before the first step changes anything. */
  #validate(): void {
    const { configuration } = this.#parts.core;
    const problems = problemsOf(configuration, this.#lastStep());
    if (problems.length > 0) {
      throw this.#parts.adminRequests.errorOf({ reason: "invalid", problems });
    }
  }

  #lastStep(): Prepare {
    return this.#requestOf(this.#lists(), membersOf(this.#target()));
  }

  /** Builds the request for a step from the current members to `next`. */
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
      isUndo: this.#rules.isUndo === true,
      historyStartMs: this.#rules.historyStartMs,
      witnesses: this.#witnesses(),
    };
  }

  /** The witnesses of the target configuration. */
  #witnesses(): readonly NodeId[] {
    const { witness } = this.#target();
    if (witness === undefined) {
      return this.#parts.core.configuration.witnesses ?? [];
    }
    return witness === 0 ? [] : [witness];
  }

  #lists(): MemberLists {
    const { voters, observers } = this.#target();
    return {
      voters: [...voters.map(nodeIdOf), ...this.#witnesses()],
      observers: observers.map(nodeIdOf),
    };
  }

  /** Throws if a concurrent request ended the change with different members. */
  #assertMembers(): void {
    const { voters, observers } = this.#parts.core.configuration;
    const target = this.#lists();
    const isThere = isSameSet(voters, target.voters) && isSameSet(observers, target.observers);
    if (!isThere) {
      throw this.#parts.adminRequests.errorOf({ reason: "oldMembers", voters, observers });
    }
  }
}

/** Takes the nodes in `only` from the target, and all others from the current members. A node that keeps its role keeps its position. */
export function limitTarget(
  target: MemberTarget,
  only: readonly NodeId[] | undefined,
  now: Configuration,
): MemberTarget {
  if (only === undefined || only.length === 0) {
    return target;
  }
  const merge = (role: "voters" | "observers"): Member[] => [
    ...now.members.filter(
      ({ nodeId }) =>
        !only.includes(nodeId) &&
        now[role].includes(nodeId) &&
        now.witnesses?.includes(nodeId) !== true,
    ),
    ...target[role].filter(({ nodeId }) => only.includes(nodeId)),
  ];
  const inOrder = (role: "voters" | "observers"): Member[] => {
    const order = [...now[role], ...target[role].map(({ nodeId }) => nodeId)];
    return merge(role).toSorted((a, b) => order.indexOf(a.nodeId) - order.indexOf(b.nodeId));
  };
  return { ...target, voters: inOrder("voters"), observers: inOrder("observers") };
}

function membersOf({ voters, observers }: MemberTarget): readonly Member[] {
  return [...voters, ...observers];
}
