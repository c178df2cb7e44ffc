// Hot path: `afterTurn`, per turn of a group with hooks. Bench: apps/bench raft. No closures, no promises.
import { Role } from "../core/output.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { ApplyStage } from "./pipeline/apply-stage.ts";
import type { GroupAvailability } from "./group-availability.ts";
import type { Logger } from "./logger.ts";

/**
 * What a program hears of its group. Both are called after a turn of the group, so they may call anything of it. One
 * that throws, or rejects, is logged and counted, and the group goes on.
 */
export interface GroupHooks {
  /**
   * With the term when this node leads and its state machine holds everything that was committed before, so that a
   * proposal makes sense; with null when it leads no more, also when the group stops. The two alternate, and the terms
   * ascend.
   */
  readonly onLeading?: ((term: number | null) => void) | undefined;
  /**
   * After a turn in which entries were applied, or a snapshot of another member took their place: once, with the
   * newest index.
   */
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
  /** What `onLeading` was told last; 0 = null, or nothing yet. */
  #toldTerm = 0;
  #toldIndex: number;
  /** The last term in which this node was seen to lead, and what was committed then. */
  #seenTerm = 0;
  #committedIndex = 0;
  /** Calls that threw or rejected. */
  failures = 0;

  constructor(parts: HookParts, { onLeading = ignore, onApplied = ignore }: GroupHooks) {
    this.#parts = parts;
    this.#onLeading = onLeading;
    this.#onApplied = onApplied;
    this.#toldIndex = parts.applies.appliedIndex;
  }

  afterTurn(): void {
    const { core, applies } = this.#parts;
    if (this.#toldTerm !== 0 && (core.role !== Role.leader || core.term !== this.#toldTerm)) {
      this.stop();
    }
    const { appliedIndex } = applies;
    if (appliedIndex !== this.#toldIndex) {
      this.#toldIndex = appliedIndex;
      this.#call(this.#onApplied, appliedIndex);
    }
    // A hook may have stopped the group.
    if (this.#toldTerm === 0 && core.isReadable && this.#parts.availability.stopped === null) {
      this.#lead(core.term, core.commitIndex, applies.appliedIndex);
    }
  }

  /** This node leads no more. */
  stop(): void {
    if (this.#toldTerm !== 0) {
      this.#toldTerm = 0;
      this.#call(this.#onLeading, null);
    }
  }

  #lead(term: number, commitIndex: number, appliedIndex: number): void {
    if (this.#seenTerm !== term) {
      this.#seenTerm = term;
      this.#committedIndex = commitIndex;
    }
    if (appliedIndex >= this.#committedIndex) {
      this.#toldTerm = term;
      this.#call(this.#onLeading, term);
    }
  }

  #call<T>(hook: (value: T) => unknown, value: T): void {
    try {
      const outcome = hook(value);
      if (outcome instanceof Promise) {
        outcome.catch(this.#onFailure);
      }
    } catch (error) {
      this.#onFailure(error);
    }
  }

  readonly #onFailure = (error: unknown): void => {
    const { groupId, logger } = this.#parts;
    this.failures++;
    logger.error({ groupId, err: error }, "a hook of the group failed");
  };
}

function ignore(): void {
  // The group has only the other hook.
}
