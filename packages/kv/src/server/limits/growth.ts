import { OperationKind, PutFlag } from "../../command/txn/txn-numbers.ts";
import type { BatchPutWalk } from "../../command/write/batch-put.ts";
import { keyStart } from "../../store/byte-key.ts";
import type { Node } from "../../store/node.ts";
import { hasLease } from "../../store/record.ts";
import type { Tree } from "../../store/tree.ts";
import type { TxnWrite, Write, WriteVisitor } from "../write-commands.ts";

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
  write: Write,
  body: Buffer,
  start: number,
  end: number,
): Growth {
  let largest: Growth = Growth.none;
  const add = (growth: Growth): void => void (largest = Math.max(largest, growth) as Growth);
  const visitor: WriteVisitor = {
    put: (_body, from, to, valueStart, valueEnd) =>
      add(putGrowth(tree, body, from, to, valueEnd - valueStart)),
    batch(_body, walk) {
      while (largest === Growth.none && walk.next()) {
        add(itemGrowth(tree, body, walk));
      }
    },
    mkdir: (_body, from, to) => add(putGrowth(tree, body, from, to, 0)),
    delete() {},
    operation: (operation) => add(operationGrowth(tree, operation)),
    grantLease: () => add(Growth.leases),
  };
  write.visit(visitor, body, start, end, tree.rules);
  return largest;
}

/** Classifies the current put of a batch. */
export function itemGrowth(tree: Tree, body: Buffer, walk: BatchPutWalk): Growth {
  return putGrowth(tree, body, walk.keyStart, walk.keyEnd, walk.valueEnd - walk.valueStart);
}

function putGrowth(tree: Tree, body: Buffer, from: number, to: number, valueBytes: number): Growth {
  const node = tree.findAt(body, keyStart(body, from, to), to);
  return hasRoom(node, valueBytes) ? Growth.none : Growth.data;
}

function operationGrowth(tree: Tree, operation: TxnWrite): Growth {
  if (operation.kind === OperationKind.delete) {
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
