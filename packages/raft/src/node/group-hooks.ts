// Hot path: `afterTurn`, per turn of a group with hooks. Bench: apps/bench raft. No closures, no promises.
import { ignore, isPromise } from "@dt/codec/internal";
import { Role } from "../core/output.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { ApplyStage } from "./pipeline/apply-stage.ts";
import type { GroupAvailability } from "./group-availability.ts";
import type { Logger } from "./logger.ts";

/**
 * Callbacks for group events. They run after a turn, so they may call any method of the group. If
 * one throws or rejects, the error is logged and counted, and the group continues.
 */
export interface GroupHooks {
  /**
   * Called with the term once this node is the leader and has applied all previously committed entries. Called with
   * null when it loses leadership or the group stops. Terms and null alternate, and terms increase.
   */
  readonly onLeading?: ((term: number | null) => void) | undefined;
  /** Called with the applied index, once after each turn that applied entries or installed a snapshot. */
  readonly onApplied?: ((index: number) => void) | undefined;
}

export interface HookParts {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly applies: Pick<ApplyStage<unknown>, "appliedIndex">;
  readonly availability: GroupAvailability;
  readonly logger: Logger;
}

/** Calls the hooks of a group. */
export class HookCaller {
  readonly #parts: HookParts;
  readonly #onLeading: (term: number | null) => unknown;
  readonly #onApplied: (index: number) => unknown;
  /** The last term passed to `onLeading`; 0 for null or if it has not been called. */
  #notifiedTerm = 0;
  #notifiedIndex: number;
  /** The last term in which this node was seen as leader, and the commit index at that time. */
  #seenTerm = 0;
  #committedIndex = 0;
  /** The number of hook calls that threw or rejected. */
  failures = 0;

  constructor(parts: HookParts, { onLeading = ignore, onApplied = ignore }: GroupHooks) {
    this.#parts = parts;
    this.#onLeading = onLeading;
    this.#onApplied = onApplied;
    this.#notifiedIndex = parts.applies.appliedIndex;
  }

  afterTurn(): void {
    const { core, applies } = this.#parts;
    if (
      this.#notifiedTerm !== 0 &&
      (core.role !== Role.leader || core.term !== this.#notifiedTerm)
    ) {
      this.stop();
    }
    const { appliedIndex } = applies;
    if (appliedIndex !== this.#notifiedIndex) {
      this.#notifiedIndex = appliedIndex;
      this.#call(this.#onApplied, appliedIndex);
    }
    // A hook may have stopped the group.
    if (this.#notifiedTerm === 0 && core.isReadable && this.#parts.availability.stopped === null) {
      this.#lead(core.term, core.commitIndex, applies.appliedIndex);
    }
  }

  /** Reports the loss of leadership. */
  stop(): void {
    if (this.#notifiedTerm !== 0) {
      this.#notifiedTerm = 0;
      this.#call(this.#onLeading, null);
    }
  }

  #lead(term: number, commitIndex: number, appliedIndex: number): void {
    if (this.#seenTerm !== term) {
      this.#seenTerm = term;
      this.#committedIndex = commitIndex;
    }
    if (appliedIndex >= this.#committedIndex) {
      this.#notifiedTerm = term;
      this.#call(this.#onLeading, term);
    }
  }

  #call<T>(hook: (value: T) => unknown, value: T): void {
    try {
      const outcome = hook(value);
      if (isPromise(outcome)) {
        outcome.then(undefined, this.#onFailure);
      }
    } catch (error) {
      this.#onFailure(error);
    }
  }

  readonly #onFailure = (error: unknown): void => {
    const { groupId, logger } = this.#parts;
    this.failures++;
    logger.error({ groupId, err: error }, "group hook failed");
  };
}
