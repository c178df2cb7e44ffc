import { nextTurn } from "../store/work.ts";

/** The work that all stores of a process may spend on entries in one turn of the event loop, about 20 ms. */
const TURN_WORK = 100_000;
/** Each store may spend this much even when the turn is used up, so a busy store does not starve the others. */
const MIN_STORE_WORK = 4096;

/** Shares the work of one turn of the event loop between the stores of a process. */
class ApplyTurn {
  /** The work that is left in this turn. Stores subtract what they have spent. */
  left = TURN_WORK;
  /** The stores that have applied entries in this turn. */
  readonly #stores = new Set<object>();

  /** Returns the work that `store` may spend now. */
  grant(store: object): number {
    if (this.#stores.has(store)) {
      return Math.max(0, this.left);
    }
    if (this.#stores.add(store).size === 1) {
      nextTurn(this.#reset);
    }
    return Math.max(MIN_STORE_WORK, this.left);
  }

  readonly #reset = (): void => {
    this.left = TURN_WORK;
    this.#stores.clear();
  };
}

export const applyTurn: ApplyTurn = new ApplyTurn();
