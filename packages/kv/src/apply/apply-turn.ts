import { nextTurn } from "../store/work.ts";

/** The work that all stores of a process may spend on entries in one turn of the event loop, about 20 ms. */
const TURN_WORK = 100_000;
/** Each store may spend this much even when the turn is used up, so a busy store does not starve the others. */
const MIN_STORE_WORK = 4096;

/** Shares the work of one turn of the event loop between the stores of a process. */
class ApplyTurn {
  /** The work that is left in this turn. */
  #left = TURN_WORK;
  /** The stores that have applied entries in this turn. */
  readonly #stores = new Set<object>();

  /** Returns the work that `store` may spend now. */
  grant(store: object): number {
    return Math.max(this.#stores.has(store) ? 0 : MIN_STORE_WORK, this.#left);
  }

  /** Records work that `store` has done. A small total carries over to later turns, which saves them a timer. */
  spend(store: object, work: number): void {
    this.#left -= work;
    if (this.#left < TURN_WORK - MIN_STORE_WORK) {
      if (this.#stores.size === 0) {
        nextTurn(this.#reset);
      }
      this.#stores.add(store);
    }
  }

  readonly #reset = (): void => {
    this.#left = TURN_WORK;
    this.#stores.clear();
  };
}

export const applyTurn: ApplyTurn = new ApplyTurn();
