import { memoryBudget } from "@dt/rpc";
import { Reservation } from "@dt/rpc/internal";
import { until } from "@dt/test-kit";
import { onTestFinished, vi } from "vitest";

/** The bytes that the port holds in the memory budget. */
export function heldBytes(): number {
  const { requests, responses, watches } = memoryBudget.used;
  return requests + responses + watches;
}

export function untilReleased(): Promise<true> {
  return until("the release of all memory", () => heldBytes() === 0 || null);
}

/** Fills the budget for large reservations, except for `freeBytes`. Returns a function that frees it. */
export function fillBudget(freeBytes: number = 0): () => void {
  const filler = new Reservation("decompression");
  filler.resize(memoryBudget.limitBytes * (7 / 8) - freeBytes);
  onTestFinished(() => filler.close());
  return () => filler.close();
}

/** Returns a function that runs the check that the budget runs every second while it is exhausted. */
export function watchHolders(): () => void {
  const added = vi.spyOn(memoryBudget, "addHolder");
  onTestFinished(() => added.mockRestore());
  return () => {
    for (const holder of new Set(added.mock.calls.flat())) {
      if (holder instanceof Reservation) {
        holder.onPressure();
      }
    }
  };
}
