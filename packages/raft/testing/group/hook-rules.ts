import type { GroupHooks } from "../../src/node/group-hooks.ts";
import type { ClientHistory } from "../check/client-history.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";

/** What hooks promise, checked for all members of a run. */
export class HookRules {
  readonly #history: ClientHistory;
  /** The highest term in which any node was told to lead: nobody has acknowledged anything in a later one. */
  #lastTerm = 0;
  /** Of each node, over all its starts. */
  readonly #termOf = new Map<number, number>();

  constructor(history: ClientHistory) {
    this.#history = history;
  }

  /** Those of one process; `appliedIndex` is that of its state machine. */
  hooksOf(nodeId: number, appliedIndex: () => number): GroupHooks {
    let leadsIn: number | null = null;
    let toldIndex = 0;
    const check = (isKept: boolean, broken: () => string): void =>
      ensure(isKept, "hooks", () => `node ${nodeId} ${broken()}`);
    return {
      onLeading: (term) => {
        check((term === null) !== (leadsIn === null), () => `hears ${term} after ${leadsIn}`);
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
          return `leads with the state at ${appliedIndex()}, a client knows of ${floorIndex}`;
        });
      },
      onApplied: (index) => {
        check(index > toldIndex, () => `has applied ${index} after ${toldIndex}`);
        check(index >= appliedIndex(), () => `is at ${appliedIndex()} and says ${index}`);
        toldIndex = index;
      },
    };
  }
}
