import type { GroupHooks } from "../../src/node/group-hooks.ts";
import type { ClientHistory } from "../check/client-history.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";

/** Checks the guarantees of `GroupHooks` for all members of a run. */
export class HookRules {
  readonly #history: ClientHistory;
  /** The highest term reported to any `onLeading`. No write has been acknowledged in a later term. */
  #lastTerm = 0;
  /** The last term that each node led, across restarts. */
  readonly #termOf = new Map<number, number>();

  constructor(history: ClientHistory) {
    this.#history = history;
  }

  /** Returns the hooks for one process. `appliedIndex` reads its state machine. */
  hooksOf(nodeId: number, appliedIndex: () => number): GroupHooks {
    let leadsIn: number | null = null;
    let reportedIndex = 0;
    const check = (isKept: boolean, broken: () => string): void =>
      ensure(isKept, "hooks", () => `node ${nodeId} ${broken()}`);
    return {
      onLeading: (term) => {
        check(
          (term === null) !== (leadsIn === null),
          () => `got onLeading(${term}) after onLeading(${leadsIn})`,
        );
        leadsIn = term;
        if (term === null) {
          return;
        }
        const before = this.#termOf.get(nodeId) ?? 0;
        check(term > before, () => `leads in term ${term} after term ${before}`);
        this.#termOf.set(nodeId, term);
        this.#lastTerm = Math.max(this.#lastTerm, term);
        const { floorIndex } = this.#history;
        check(term < this.#lastTerm || appliedIndex() >= floorIndex, () => {
          return `leads with the state at ${appliedIndex()}, but a client has seen ${floorIndex}`;
        });
      },
      onApplied: (index) => {
        check(
          index > reportedIndex,
          () => `got onApplied(${index}) after onApplied(${reportedIndex})`,
        );
        check(
          index >= appliedIndex(),
          () => `has applied ${appliedIndex()}, but got onApplied(${index})`,
        );
        reportedIndex = index;
      },
    };
  }
}
