import { onTestFinished, vi } from "vitest";
import { until } from "./until.ts";

interface Budget {
  readonly used: Readonly<Record<"requests" | "responses" | "watches", number>>;
  limitBytes: number;
  addHolder(holder: { onPressure(): void }): void;
}

type ReservationClass = new (use: "decompression") => {
  resize(bytes: number): void;
  close(): void;
};

interface BudgetKit {
  /** The bytes that the port holds in the memory budget. */
  readonly heldBytes: () => number;
  readonly untilReleased: () => Promise<true>;
  readonly limitBudget: (bytes: number) => void;
  /** Fills the budget for large reservations, except for `freeBytes`. Returns a function that frees it. */
  readonly fillBudget: (freeBytes?: number) => () => void;
  /** Returns a function that runs the check that the budget runs every second while it is exhausted. */
  readonly watchHolders: () => () => void;
}

/** Takes `memoryBudget` and `Reservation` as arguments, because the tests of their package depend on this one. */
export function budgetKit(budget: Budget, Reservation: ReservationClass): BudgetKit {
  const heldBytes = (): number =>
    budget.used.requests + budget.used.responses + budget.used.watches;
  return {
    heldBytes,
    untilReleased: () => until("the release of all memory", () => heldBytes() === 0 || null),
    limitBudget(bytes) {
      const { limitBytes } = budget;
      budget.limitBytes = bytes;
      onTestFinished(() => void (budget.limitBytes = limitBytes));
    },
    fillBudget(freeBytes = 0) {
      const filler = new Reservation("decompression");
      filler.resize(budget.limitBytes * (7 / 8) - freeBytes);
      onTestFinished(() => filler.close());
      return () => filler.close();
    },
    watchHolders() {
      const added = vi.spyOn(budget, "addHolder");
      onTestFinished(() => added.mockRestore());
      return () => {
        for (const holder of new Set(added.mock.calls.flat())) {
          if (holder instanceof Reservation) {
            holder.onPressure();
          }
        }
      };
    },
  };
}
