import { ByteWriter } from "@dt/codec";
import { writeUint64 } from "@dt/codec/internal";
import { writeEntry, writeNode } from "../command/entry.ts";
import { encodeRangePage } from "../command/read/range.ts";
import type { OperationFields, TxnFields } from "../command/txn/txn-fields.ts";
import {
  DeleteFlag,
  MAX_TXN_RESPONSE_BYTES,
  MAX_TXN_ENTRIES,
  OperationKind,
  PutFlag,
  TxnOutcome,
} from "../command/txn/txn-numbers.ts";
import { Rejection } from "../rejection.ts";
import { holds } from "./comparison.ts";
import { NO_LEASE } from "../store/leases.ts";
import { DirectoryNode, ValueNode, type Node } from "../store/node.ts";
import { readPage } from "../store/query/range-page.ts";
import { readLease, RECORD_HEAD_BYTES } from "../store/record.ts";
import { scan, Scope, type Selection } from "../store/query/selection.ts";
import type { Tree } from "../store/tree.ts";
import { bytesWork, keyWork, NODE_WORK, type Job, type Meter } from "../store/work.ts";

type PutFields = Extract<OperationFields, { readonly kind: typeof OperationKind.put }>;
type DeleteFields = Extract<OperationFields, { readonly kind: typeof OperationKind.delete }>;

/** Aborts a transaction from any depth. */
const TOO_MUCH_WORK = new Error("the request exceeds its work limit");

/**
 * Executes transactions and encodes their responses, identically on every replica. Each transaction
 * is one change of the tree. A rejected transaction is rolled back.
 *
 * Scans, copies of stored values and rollbacks count against `maxWork`. Other writes do not: the request's size bounds
 * its puts, and a key can be deleted only once. At the limit, the current and all later transactions are rejected.
 */
export class TxnRunner implements Meter {
  readonly #tree: Tree;
  /** The request that holds the values. */
  readonly #buf: Buffer;
  readonly #timestampMs: number;
  readonly #writer = new ByteWriter(0);
  #workLeft: number;

  constructor(tree: Tree, buf: Buffer, timestampMs: number, maxWork: number) {
    this.#workLeft = maxWork;
    this.#tree = tree;
    this.#buf = buf;
    this.#timestampMs = timestampMs;
  }

  spend(units: number): boolean {
    this.#workLeft -= units;
    if (this.#workLeft < 0) {
      throw TOO_MUCH_WORK;
    }
    return this.#tree.slice.spend(units);
  }

  /** `u16 count`, then per transaction `u8 outcome · u64 revision · results`, or `u8 0 · u8 negated rejection`. */
  *run(txns: readonly TxnFields[]): Job<Buffer> {
    this.#writer.u16(txns.length);
    for (const txn of txns) {
      yield* this.#runOne(txn);
    }
    return Buffer.from(this.#writer.buf.subarray(0, this.#writer.pos));
  }

  *#runOne(txn: TxnFields): Job<void> {
    const tree = this.#tree;
    const writer = this.#writer;
    const begin = writer.pos;
    tree.begin();
    writer.u8(0);
    writer.u64(0);
    let rejection: Rejection | 0;
    try {
      rejection =
        this.#workLeft < 0 ? Rejection.tooManyOperations : yield* this.#execute(txn, begin);
    } catch (error) {
      if (error !== TOO_MUCH_WORK) {
        throw error;
      }
      rejection = Rejection.tooManyOperations;
    }
    if (rejection !== 0) {
      this.#workLeft -= 2 * NODE_WORK * tree.history.pendingCount;
      yield* tree.rollBack();
      writer.pos = begin;
      writer.u8(TxnOutcome.refused);
      writer.u8(-rejection);
      return;
    }
    tree.commit(this.#timestampMs);
    writeUint64(writer.buf, begin + 1, tree.revision);
  }

  /** `u8 operations`, then per operation `u8 kind` and its result. Writes the outcome at `outcomeAt`. */
  *#execute({ compare, success, failure }: TxnFields, outcomeAt: number): Job<Rejection | 0> {
    const { slice } = this.#tree;
    let isHeld = true;
    for (const each of compare) {
      isHeld = yield* holds(this.#tree, each, this.#buf, this);
      if (slice.spend(NODE_WORK * keyWork(each.selection.key))) {
        yield;
      }
      if (!isHeld) {
        break;
      }
    }
    const operations = isHeld ? success : failure;
    const writer = this.#writer;
    writer.buf[outcomeAt] = isHeld ? TxnOutcome.success : TxnOutcome.failure;
    writer.u8(operations.length);
    for (const operation of operations) {
      writer.u8(operation.kind);
      // A nested transaction counts its own results.
      const isNested = operation.kind === OperationKind.txn;
      const before = writer.pos;
      const rejection = yield* this.#operate(operation);
      this.spend(isNested ? 0 : bytesWork(writer.pos - before));
      if (slice.spend(NODE_WORK)) {
        yield;
      }
      if (rejection !== 0) {
        return rejection;
      }
      if (this.#tree.history.hasRewritten) {
        return Rejection.keyWrittenTwice;
      }
      if (writer.pos > MAX_TXN_RESPONSE_BYTES) {
        return Rejection.answerTooLarge;
      }
    }
    return 0;
  }

  *#operate(operation: OperationFields): Job<Rejection | 0> {
    const tree = this.#tree;
    const writer = this.#writer;
    switch (operation.kind) {
      case OperationKind.put:
        return this.#put(operation);
      case OperationKind.mkdir: {
        // Result: `u8 created`.
        const lease = operation.lease === NO_LEASE ? null : operation.lease;
        if (lease !== null && tree.leases.find(lease) === null) {
          return Rejection.leaseUnknown;
        }
        const outcome = tree.makeDirectory(operation.key, this.#timestampMs, lease);
        writer.u8(outcome > 0 ? 1 : 0);
        return rejectionOf(outcome);
      }
      case OperationKind.delete:
        return yield* this.#delete(operation);
      case OperationKind.get:
        writeNode(writer, tree.find(operation.key));
        return 0;
      case OperationKind.list: {
        // See `encodeRangePage`.
        const { query } = operation;
        const page = yield* readPage(
          tree,
          query,
          MAX_TXN_ENTRIES,
          MAX_TXN_RESPONSE_BYTES - writer.pos,
          this,
        );
        encodeRangePage(writer, page, query.isKeysOnly);
        // A transaction cannot be paged, so reject it if the result stops short of an explicit limit.
        return page.hasMore && page.nodes.length < query.limit ? Rejection.answerTooLarge : 0;
      }
      case OperationKind.txn: {
        // `u8 outcome`, then the nested results.
        const outcomeAt = writer.pos;
        writer.u8(0);
        return yield* this.#execute(operation.txn, outcomeAt);
      }
    }
  }

  /** Result: `u8 flags (1 stored, 2 the previous node follows)`. */
  #put({ key, lease, value, flags }: PutFields): Rejection | 0 {
    const tree = this.#tree;
    const writer = this.#writer;
    const node = tree.find(key);
    if (node instanceof DirectoryNode) {
      return Rejection.isDirectory;
    }
    const isStored = node === null || (flags & PutFlag.ifAbsent) === 0;
    const wantsPrevious = (flags & PutFlag.previous) !== 0;
    writer.u8((isStored ? 1 : 0) | (wantsPrevious ? 2 : 0));
    if (wantsPrevious) {
      writeNode(writer, node);
    }
    if (!isStored) {
      return 0;
    }
    if (node === null) {
      if ((flags & (PutFlag.keepValue | PutFlag.keepLease)) !== 0) {
        return Rejection.keyUnknown;
      }
      const wanted = this.#leaseOf(lease);
      return wanted === undefined
        ? Rejection.leaseUnknown
        : rejectionOf(
            tree.create(key, this.#buf, value.start, value.end, this.#timestampMs, wanted),
          );
    }
    const { recordBuf, recordStart, recordEnd } = node;
    const wanted =
      (flags & PutFlag.keepLease) === 0 ? this.#leaseOf(lease) : readLease(recordBuf, recordStart);
    if (wanted === undefined) {
      return Rejection.leaseUnknown;
    }
    const isKept = (flags & PutFlag.keepValue) !== 0;
    this.spend(isKept ? bytesWork(node.valueLength) : 0);
    const outcome = isKept
      ? tree.update(
          node,
          recordBuf,
          recordStart + RECORD_HEAD_BYTES,
          recordEnd,
          this.#timestampMs,
          wanted,
        )
      : tree.update(node, this.#buf, value.start, value.end, this.#timestampMs, wanted);
    return rejectionOf(outcome);
  }

  /** Returns null for no lease and undefined for an unknown lease. */
  #leaseOf(id: bigint): bigint | null | undefined {
    if (id === NO_LEASE) {
      return null;
    }
    return this.#tree.leases.find(id) === null ? undefined : id;
  }

  /** `u64 deleted · u32 entries`, then the entries if they were requested. */
  *#delete({ selection, flags }: DeleteFields): Job<Rejection | 0> {
    const tree = this.#tree;
    const writer = this.#writer;
    const before = tree.nodeCount;
    const countAt = writer.pos;
    writer.u64(0);
    writer.u32(0);
    const isOne = selection.scope === Scope.key;
    const wantsPrevious = (flags & DeleteFlag.previous) !== 0;
    const nodes = wantsPrevious || !isOne ? yield* selectedForDelete(tree, selection, this) : [];
    if (wantsPrevious) {
      for (const node of nodes) {
        writeEntry(writer, node, false);
        if (writer.pos > MAX_TXN_RESPONSE_BYTES) {
          return Rejection.answerTooLarge;
        }
      }
      writer.buf.writeUInt32BE(nodes.length, countAt + 8);
    }
    if (isOne) {
      const isRecursive = (flags & DeleteFlag.recursive) !== 0;
      const subtree = isRecursive ? tree.findSubtree(selection.key) : null;
      const outcome =
        subtree === null
          ? tree.remove(selection.key, isRecursive, this.#timestampMs)
          : yield* tree.removeNode(subtree, this.#timestampMs);
      if (outcome < 0) {
        return outcome as Rejection;
      }
    } else {
      yield* tree.removeNodes(nodes, this.#timestampMs);
    }
    writeUint64(writer.buf, countAt, before - tree.nodeCount);
    return 0;
  }
}

/**
 * Includes the descendants of a directory. A range selects only values, because a directory may extend past its end.
 */
function* selectedForDelete(tree: Tree, selection: Selection, meter: Meter): Job<readonly Node[]> {
  const { scope, key } = selection;
  const nodes: Node[] = [];
  const first = scope === Scope.key ? tree.find(key) : null;
  if (first !== null) {
    nodes.push(first);
  }
  const below = scope === Scope.key ? { ...selection, scope: Scope.below } : selection;
  yield* scan(tree, below, null, false, meter, (node) => {
    if (scope !== Scope.range || node instanceof ValueNode) {
      nodes.push(node);
    }
    return true;
  });
  return nodes;
}

function rejectionOf(outcome: number): Rejection | 0 {
  return outcome < 0 ? (outcome as Rejection) : 0;
}
