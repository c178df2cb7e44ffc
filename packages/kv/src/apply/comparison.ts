import { CompareWith, Relation } from "../command/txn/txn-numbers.ts";
import type { CompareFields } from "../command/txn/txn-fields.ts";
import { NO_LEASE } from "../store/leases.ts";
import { ValueNode, type Node } from "../store/node.ts";
import { readLease, RECORD_HEAD_BYTES } from "../store/record.ts";
import { scan, Scope } from "../store/query/selection.ts";
import type { TreeReader } from "../store/tree-reader.ts";
import { bytesWork, type Job, type Meter } from "../store/work.ts";

/**
 * Evaluates a transaction comparison against every selected value. An empty selection is compared
 * as one absent key. Value operands are in `buf`.
 */
export function* holds(
  tree: TreeReader,
  compare: CompareFields,
  buf: Buffer,
  meter: Meter,
): Job<boolean> {
  const { selection, value } = compare;
  if (selection.scope === Scope.key) {
    return holdsOf(tree.find(selection.key), compare, buf);
  }
  let isHeld: boolean | null = null;
  yield* scan(tree, selection, null, false, meter, (node) => {
    if (node instanceof ValueNode) {
      meter.spend(bytesWork(value.end - value.start));
      isHeld = holdsOf(node, compare, buf);
    }
    return isHeld !== false;
  });
  return isHeld ?? holdsOf(null, compare, buf);
}

function holdsOf(node: Node | null, compare: CompareFields, buf: Buffer): boolean {
  const { relation, target, number, lease, value } = compare;
  switch (target) {
    case CompareWith.exists:
      return matches(relation, (node === null ? 0 : 1) - number);
    case CompareWith.version:
      return matches(relation, (node?.version ?? 0) - number);
    case CompareWith.createRevision:
      return matches(relation, (node?.createRevision ?? 0) - number);
    case CompareWith.modRevision:
      return matches(relation, (node?.modRevision ?? 0) - number);
    case CompareWith.lease: {
      const held = node === null ? null : readLease(node.recordBuf, node.recordStart);
      return matches(relation, compareIds(held ?? NO_LEASE, lease));
    }
    default:
      // Absent keys and directories have no value, so every value comparison fails.
      return (
        node instanceof ValueNode &&
        matches(
          relation,
          node.recordBuf.compare(
            buf,
            value.start,
            value.end,
            node.recordStart + RECORD_HEAD_BYTES,
            node.recordEnd,
          ),
        )
      );
  }
}

function compareIds(a: bigint, b: bigint): number {
  return a < b ? -1 : Number(a > b);
}

/** `order` is negative if the key's field is less than the operand. */
function matches(relation: number, order: number): boolean {
  switch (relation) {
    case Relation["="]:
      return order === 0;
    case Relation["!="]:
      return order !== 0;
    case Relation["<"]:
      return order < 0;
    default:
      return order > 0;
  }
}
