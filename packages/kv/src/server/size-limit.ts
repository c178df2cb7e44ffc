// Hot path: per write. Bench: bench/handlers.bench.ts. No closures, no promises.
import { RaftError, type Proposal } from "@dt/raft";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { LeaseAction } from "../command/lease.ts";
import { EntryKind } from "../command/numbers.ts";
import { readTxns, type TxnFields } from "../command/txn/txn-fields.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { readCas } from "../command/write/cas.ts";
import { Rejection } from "../rejection.ts";
import type { KvResult } from "../state-machine.ts";
import { SLASH } from "../store/byte-key.ts";
import { DIRECTORY_BYTES, LEASE_OBJECT_BYTES, VALUE_BYTES, type Tree } from "../store/tree.ts";
import { leads } from "./disk-space.ts";
import type { GroupHandle } from "./group-handle.ts";
import { Growth, growthOf } from "./growth.ts";
import type { RequestProposal } from "./observed-writes.ts";
import { ProposalFilter } from "./proposal-filter.ts";
import { treeMemory } from "./tree-memory.ts";

/** The minimum time between two searches for stopped groups. */
const SWEEP_MS = 100;
/** How much leases and their small keys may add to a full tree, so that locks and elections keep working. */
const LEASE_ALLOWANCE_BYTES = 4 << 20;
/** A slow reader can retain old values for many seconds. Large writes wait for it first, because small ones get this share in addition. */
const SMALL_WRITE_SHARE = 1 / 16;
const SMALL_WRITE_BYTES = 16 << 10;

/**
 * Returns a handle whose `propose` enforces the size limits: `maxTreeBytes` for this tree, and `treeMemory` for all of
 * them. The limits depend on the node, so the leader checks them before it proposes, and replicas never do.
 */
export function withSizeLimit(group: GroupHandle, tree: Tree, maxTreeBytes: number): GroupHandle {
  return new SizeLimit(group, tree, maxTreeBytes);
}

class SizeLimit extends ProposalFilter {
  /** The most that this tree's proposed writes can add. */
  proposedBytes = 0;
  readonly #tree: Tree;
  readonly #maxBytes: number;
  #sweptMs = -Infinity;
  /** The smallest size of the tree since it became full. It may be far above a limit that was lowered. */
  #fullBytes = Infinity;

  constructor(group: GroupHandle, tree: Tree, maxBytes: number) {
    super(group);
    this.#tree = tree;
    this.#maxBytes = maxBytes;
  }

  propose(
    kind: number,
    body: Buffer,
    start: number,
    end: number,
    proposal: Proposal<KvResult>,
  ): void {
    const { group } = this;
    const isOversized = end - start > (group.options?.maxEntryBytes ?? Infinity);
    const heapBytes = isOversized ? 0 : maxOverhead(this.#tree, kind, body, start, end);
    if (heapBytes === 0) {
      group.propose(kind, body, start, end, proposal);
      return;
    }
    const bytes = heapBytes + end - start;
    if (this.#fitsNow(bytes, heapBytes)) {
      this.#fullBytes = Infinity;
    } else if (leads(group) && group.isRetry?.() !== true) {
      // A retry is exempt: it stores nothing, and must return the result of its first attempt.
      if (performance.now() > this.#sweptMs + SWEEP_MS) {
        this.#sweptMs = performance.now();
        treeMemory.sweep();
      }
      if (this.#tree.bytes + bytes > this.#maxBytes || !treeMemory.fits(bytes, heapBytes)) {
        this.#proposeWhenFull(kind, body, start, end, bytes, proposal);
        return;
      }
      if (!this.#fitsNow(bytes, heapBytes)) {
        // The write may fit once the others are applied or the history is freed, so the client retries it.
        const pendingBytes = treeMemory.proposedBytes + treeMemory.retainedBytes;
        proposal.fail(
          new RaftError({
            code: "DT_RAFT_PROPOSALS_FULL",
            pending: treeMemory.proposedCount,
            pendingBytes,
          }),
        );
        return;
      }
    }
    group.propose(kind, body, start, end, new GrowingProposal(this, bytes, proposal));
  }

  #proposeWhenFull(
    kind: number,
    body: Buffer,
    start: number,
    end: number,
    bytes: number,
    proposal: Proposal<KvResult>,
  ): void {
    const tree = this.#tree;
    this.#fullBytes = Math.min(this.#fullBytes, tree.bytes);
    const leftBytes = this.#fullBytes + LEASE_ALLOWANCE_BYTES - tree.bytes - this.proposedBytes;
    const growth = growthOf(tree, kind, body, start, end);
    if (growth === Growth.none) {
      this.group.propose(kind, body, start, end, proposal);
    } else if (growth === Growth.leases && bytes <= leftBytes) {
      this.group.propose(kind, body, start, end, new GrowingProposal(this, bytes, proposal));
    } else {
      proposal.succeed(Rejection.storeFull, 0);
    }
  }

  #fitsNow(bytes: number, heapBytes: number): boolean {
    const { proposedBytes, limitBytes } = treeMemory;
    const allowance = bytes <= SMALL_WRITE_BYTES ? limitBytes * SMALL_WRITE_SHARE : 0;
    const retainedBytes = Math.max(0, treeMemory.retainedBytes - allowance);
    return (
      this.#tree.bytes + this.proposedBytes + bytes <= this.#maxBytes &&
      treeMemory.fits(proposedBytes + retainedBytes + bytes, proposedBytes + heapBytes)
    );
  }
}

/** Reserves the growth of a write until its outcome is known. */
class GrowingProposal implements Proposal<KvResult> {
  readonly #limit: SizeLimit;
  readonly #bytes: number;
  readonly #inner: RequestProposal;

  constructor(limit: SizeLimit, bytes: number, inner: RequestProposal) {
    this.#limit = limit;
    this.#bytes = bytes;
    this.#inner = inner;
    this.#count(1);
  }

  get request(): RequestProposal["request"] {
    return this.#inner.request;
  }

  succeed(result: KvResult, index: number): void {
    this.#count(-1);
    this.#inner.succeed(result, index);
  }

  fail(error: RaftError): void {
    this.#count(-1);
    this.#inner.fail(error);
  }

  #count(sign: 1 | -1): void {
    this.#limit.proposedBytes += sign * this.#bytes;
    treeMemory.proposedBytes += sign * this.#bytes;
    treeMemory.proposedCount += sign;
  }
}

/** Returns the most memory that a valid entry can add beyond its own size, or 0 if it stores nothing. */
function maxOverhead(tree: Tree, kind: number, body: Buffer, start: number, end: number): number {
  switch (kind) {
    case EntryKind.put:
      return pathBytes(tree, body, start + KEY_LENGTH_BYTES, keyFieldEnd(body, start, end));
    case EntryKind.mkdir:
      return DIRECTORY_BYTES + pathBytes(tree, body, start, end);
    case EntryKind.cas: {
      const fields = readCas(body, start, end);
      return typeof fields === "number" ? 0 : pathBytes(tree, body, fields.keyStart, fields.keyEnd);
    }
    case EntryKind.batchPut:
      return batchBytes(tree, body, start, end);
    case EntryKind.txn: {
      const txns = readTxns(body, start, end, tree.rules);
      return typeof txns === "number" ? 0 : txns.reduce((sum, txn) => sum + txnBytes(tree, txn), 0);
    }
    case EntryKind.lease:
      return body[start] === LeaseAction.grant ? LEASE_OBJECT_BYTES : 0;
    default:
      return 0;
  }
}

/** Counts the directories that a key shares with the previous one only once. */
function batchBytes(tree: Tree, body: Buffer, start: number, end: number): number {
  const walk = new BatchPutWalk(body, start, end);
  const words = new DataView(body.buffer, body.byteOffset, end);
  let bytes = 0;
  for (let previous = 0, previousEnd = 0; walk.next();) {
    const { keyStart, keyEnd } = walk;
    let at = keyStart;
    const limit = Math.min(keyEnd, keyStart + previousEnd - previous);
    const back = keyStart - previous;
    while (at + 4 <= limit && words.getInt32(at, true) === words.getInt32(at - back, true)) {
      at += 4;
    }
    while (at < limit && body[at] === body[at - back]) {
      at++;
    }
    bytes += pathBytes(tree, body, at, keyEnd);
    previous = keyStart;
    previousEnd = keyEnd;
  }
  return bytes;
}

function txnBytes(tree: Tree, { success, failure }: TxnFields): number {
  let bytes = 0;
  for (const operation of [...success, ...failure]) {
    if (operation.kind === OperationKind.put || operation.kind === OperationKind.mkdir) {
      bytes += DIRECTORY_BYTES * (tree.rules.hasDirectories ? operation.key.split("/").length : 1);
    } else if (operation.kind === OperationKind.txn) {
      bytes += txnBytes(tree, operation.txn);
    }
  }
  return bytes;
}

/** The overhead of a value with the key body[start, end), if none of its parents exists. */
function pathBytes({ rules }: Tree, body: Buffer, start: number, end: number): number {
  let bytes = VALUE_BYTES;
  if (rules.hasDirectories) {
    for (let at = start; at < end; at++) {
      bytes += body[at] === SLASH ? DIRECTORY_BYTES + at - start : 0;
    }
  }
  return bytes;
}
