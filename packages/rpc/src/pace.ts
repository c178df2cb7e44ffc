/** The cost that each lane admits in one event loop turn. */
const TURN_COST = 15_000;
/** Steps of this cost or more have their own lane, so that cheap steps never queue behind them. */
const HEAVY_COST = 1000;

class Lane {
  readonly #waiters = new Set<{ readonly cost: number; readonly resolve: () => void }>();
  #spent = 0;

  enter(cost: number): Promise<void> | null {
    if (this.#spent >= TURN_COST) {
      return new Promise((resolve) => {
        this.#waiters.add({ cost, resolve });
      });
    }
    this.#spend(cost);
    return null;
  }

  #spend(cost: number): void {
    if (this.#spent === 0) {
      setImmediate(this.#onTurnEnd);
    }
    this.#spent += Math.max(1, cost);
  }

  readonly #onTurnEnd = (): void => {
    this.#spent = 0;
    for (const waiter of this.#waiters) {
      if (this.#spent >= TURN_COST) {
        return;
      }
      this.#waiters.delete(waiter);
      this.#spend(waiter.cost);
      waiter.resolve();
    }
  };
}

const light = new Lane();
const heavy = new Lane();

/**
 * Limits the work that all protocol ports of the process do in one event loop turn. `cost` is the estimated time of the
 * caller's next step in microseconds. Returns null if the step may run now, or else a promise for its turn.
 */
export function pace(cost: number): Promise<void> | null {
  return (cost < HEAVY_COST ? light : heavy).enter(cost);
}
