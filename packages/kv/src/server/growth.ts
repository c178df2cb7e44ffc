import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { EntryKind } from "../command/numbers.ts";
import { readTxns, type OperationFields, type TxnFields } from "../command/txn/txn-fields.ts";
import { OperationKind, PutFlag } from "../command/txn/txn-numbers.ts";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { readCas } from "../command/write/cas.ts";
import { keyStart } from "../store/byte-key.ts";
import type { Node } from "../store/node.ts";
import { hasLease } from "../store/record.ts";
import type { Tree } from "../store/tree.ts";

/** What a write adds to a tree: nothing, only leases and their small keys, or other data. */
export const Growth = { none: 0, leases: 1, data: 2 } as const;
export type Growth = (typeof Growth)[keyof typeof Growth];

/** The largest value that counts as a lock or a registration. */
const MAX_LEASED_BYTES = 4096;

/**
 * Classifies a valid entry that stores something. What it deletes or shrinks does not offset its growth, because several writes
 * in flight could each claim the same space.
 */
export function growthOf(
  tree: Tree,
  kind: number,
  body: Buffer,
  start: number,
  end: number,
): Growth {
  switch (kind) {
    case EntryKind.put: {
      const keyEnd = keyFieldEnd(body, start, end);
      return putGrowth(tree, body, start + KEY_LENGTH_BYTES, keyEnd, end - keyEnd);
    }
    case EntryKind.mkdir:
      return putGrowth(tree, body, start, end, 0);
    case EntryKind.cas: {
      const cas = readCas(body, start, end);
      return typeof cas === "number"
        ? Growth.none
        : putGrowth(tree, body, cas.keyStart, cas.keyEnd, end - cas.expectedEnd);
    }
    case EntryKind.batchPut:
      for (const walk = new BatchPutWalk(body, start, end); walk.next();) {
        if (itemGrowth(tree, body, walk) !== Growth.none) {
          return Growth.data;
        }
      }
      return Growth.none;
    case EntryKind.txn: {
      const txns = readTxns(body, start, end, tree.rules);
      return typeof txns === "number"
        ? Growth.none
        : largest(txns.map((txn) => txnGrowth(tree, txn)));
    }
    default:
      return kind === EntryKind.lease ? Growth.leases : Growth.data;
  }
}

/** Classifies the current put of a batch. */
export function itemGrowth(tree: Tree, body: Buffer, walk: BatchPutWalk): Growth {
  return putGrowth(tree, body, walk.keyStart, walk.keyEnd, walk.valueEnd - walk.valueStart);
}

function putGrowth(tree: Tree, body: Buffer, from: number, to: number, valueBytes: number): Growth {
  const node = tree.findAt(body, keyStart(body, from, to), to);
  return hasRoom(node, valueBytes) ? Growth.none : Growth.data;
}

/** The branch that will execute is not known yet, so both count. */
function txnGrowth(tree: Tree, { success, failure }: TxnFields): Growth {
  return largest([...success, ...failure].map((operation) => operationGrowth(tree, operation)));
}

function operationGrowth(tree: Tree, operation: OperationFields): Growth {
  if (operation.kind === OperationKind.txn) {
    return txnGrowth(tree, operation.txn);
  }
  if (operation.kind !== OperationKind.put && operation.kind !== OperationKind.mkdir) {
    return Growth.none;
  }
  const isPut = operation.kind === OperationKind.put;
  const valueBytes = isPut ? operation.value.end - operation.value.start : 0;
  const node = tree.find(operation.key);
  if (hasRoom(node, valueBytes)) {
    return Growth.none;
  }
  const keepsLease =
    isPut &&
    (operation.flags & PutFlag.keepLease) !== 0 &&
    node !== null &&
    hasLease(node.recordStart);
  return (operation.lease !== 0n || keepsLease) && valueBytes <= MAX_LEASED_BYTES
    ? Growth.leases
    : Growth.data;
}

function hasRoom(node: Node | null, valueBytes: number): boolean {
  return node !== null && valueBytes <= node.valueLength;
}

function largest(growths: readonly Growth[]): Growth {
  return Math.max(Growth.none, ...growths) as Growth;
}
