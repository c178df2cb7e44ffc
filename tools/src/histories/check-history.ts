import type { Operation } from "./operation.ts";
import { decideDistinct } from "./distinct-values.ts";
import { hasLinearOrder } from "./search-order.ts";

export interface Violation {
  readonly key: string;
  /** The shortest prefix of the key's history that is not linearizable. */
  readonly prefix: readonly Operation[];
  /** The operation whose completion causes the violation. */
  readonly last: Operation;
}

/** Checks each key independently. Returns null if every key's history is linearizable. */
export function checkHistory(operations: readonly Operation[]): Violation | null {
  for (const [key, ofKey] of Map.groupBy(operations, (operation) => operation.key)) {
    if (!isLinearizable(ofKey)) {
      return shortestViolation(key, ofKey);
    }
  }
  return null;
}

function isLinearizable(operations: readonly Operation[]): boolean {
  return decideDistinct(operations) ?? hasLinearOrder(operations);
}

/** Uses binary search, because every extension of a non-linearizable history is also non-linearizable. */
function shortestViolation(key: string, operations: readonly Operation[]): Violation {
  const ends = operations
    .filter(({ outcome }) => outcome === "ok")
    .toSorted((a, b) => a.end - b.end);
  let low = 0;
  let high = ends.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isLinearizable(until(operations, (ends[middle] as Operation).end))) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  const last = ends[low] as Operation;
  return { key, prefix: until(operations, last.end), last };
}

/** Returns the history as of `instant`. Operations that complete later have an unknown outcome. */
function until(operations: readonly Operation[], instant: number): Operation[] {
  return operations
    .filter(({ start }) => start <= instant)
    .map((operation) =>
      operation.outcome === "ok" && operation.end > instant
        ? { ...operation, outcome: "unknown" as const }
        : operation,
    );
}
