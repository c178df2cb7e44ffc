import type { ClientCall } from "./client-history.ts";
import type { RegisterOperation } from "./linearizability.ts";

/** Converts calls to register operations. A write with an unknown outcome may take effect at any later time. */
export function registerOperations(calls: readonly ClientCall[]): RegisterOperation[] {
  const operations: RegisterOperation[] = [];
  for (const { kind, key, id, value, outcome, invokedAtMs: startMs, settledAtMs } of calls) {
    const isWrite = kind === "write";
    if (outcome === "ok") {
      operations.push({ kind, key, value: isWrite ? id : value, startMs, endMs: settledAtMs });
    } else if (isWrite && outcome !== "refused") {
      operations.push({ kind, key, value: id, startMs, endMs: Infinity });
    }
  }
  return operations;
}
