import type { TxnCompare, TxnOperation } from "@dt/kv";
import type { NodeChange } from "./tree-changes.ts";

/** Limits of one transaction: operations, and bytes of values. */
const MAX_OPERATIONS = 128;
const MAX_BYTES = 1 << 20;

/** One transaction. It fails if its keys were modified after they were read. */
export interface RollbackStep {
  readonly compare: TxnCompare[];
  readonly success: TxnOperation[];
}

/**
 * Plans the transactions for the changes, using a single one if they fit. Deletes come first,
 * children before parents. Writes follow, parents before children.
 */
export function planRollback(changes: readonly NodeChange[]): RollbackStep[] {
  const plan = new Plan();
  for (const { key, before, after } of changes.toReversed()) {
    if (before !== null && before.kind !== after?.kind) {
      plan.add({ op: "delete", key }, before.modRevision, 0);
    }
  }
  changes.forEach(({ key, before, after }, i) => {
    const isSameKind = before?.kind === after?.kind;
    const held = isSameKind ? (before?.modRevision ?? 0) : 0;
    if (after?.kind === "value") {
      plan.add({ op: "put", key, value: after.value }, held, after.value.length);
    } else if (after !== null && !comesWithNext(key, changes[i + 1])) {
      plan.add({ op: "mkdir", key }, held, 0);
    }
  });
  return plan.steps;
}

/** Writing a key creates its parent directories. */
function comesWithNext(key: string, next: NodeChange | undefined): boolean {
  return next !== undefined && next.after !== null && next.key.startsWith(`${key}/`);
}

class Plan {
  readonly steps: RollbackStep[] = [];
  #written = new Set<string>();
  #bytes = 0;

  add(
    operation: TxnOperation & { readonly key: string },
    modRevision: number,
    bytes: number,
  ): void {
    const { key } = operation;
    let step = this.steps.at(-1);
    const isFull =
      step === undefined ||
      step.success.length >= MAX_OPERATIONS ||
      this.#bytes + bytes > MAX_BYTES ||
      (operation.op !== "delete" && this.#hasWrittenAbove(key));
    if (isFull) {
      step = { compare: [], success: [] };
      this.steps.push(step);
      this.#written = new Set();
      this.#bytes = 0;
    }
    step?.compare.push({ key, modRevision });
    step?.success.push(operation);
    this.#written.add(key);
    this.#bytes += bytes;
  }

  /** A transaction may write a key only once, so a deleted value cannot become a directory in the same one. */
  #hasWrittenAbove(key: string): boolean {
    for (let end = key.length; end > 0; end = key.lastIndexOf("/", end - 1)) {
      if (this.#written.has(key.slice(0, end))) {
        return true;
      }
    }
    return false;
  }
}
