// Hot path: per write. Bench: bench/handlers.bench.ts. No closures, no promises.
import { RaftError, type Proposal } from "@dt/raft";
import { OperationKind } from "../../command/txn/txn-numbers.ts";
import type { BatchPutWalk } from "../../command/write/batch-put.ts";
import { Rejection } from "../../rejection.ts";
import type { KvResult } from "../../state-machine.ts";
import { SLASH } from "../../store/byte-key.ts";
import { DIRECTORY_BYTES, LEASE_OBJECT_BYTES, VALUE_BYTES, type Tree } from "../../store/tree.ts";
import { leads } from "./disk-space.ts";
import type { GroupHandle } from "../group-handle.ts";
import { Growth, growthOf } from "./growth.ts";
import type { RequestProposal } from "../observed-writes.ts";
import { ProposalFilter } from "../proposal-filter.ts";
import { treeMemory } from "./tree-memory.ts";
import { writeOf, type TxnWrite, type Write, type WriteVisitor } from "../write-commands.ts";

/** The minimum time between two searches for stopped groups. */
const SWEEP_MS = 100;
/** How much leases and their small keys may add to a full tree, so that locks and elections keep working. */
const LEASE_ALLOWANCE_BYTES = 4 << 20;
/** A slow reader can retain old values for many seconds. Large writes wait for it first, because small ones get this share in addition. */
const SMALL_WRITE_SHARE = 1 / 16;
const SMALL_WRITE_BYTES = 16 << 10;

/**
 * A handle whose `propose` enforces the size limits: `maxTreeBytes` for this tree, and `treeMemory` for all of
 * them. The limits depend on the node, so the leader checks them before it proposes, and replicas never do.
 */
export class SizeLimit extends ProposalFilter {
  /** The most that this tree's proposed writes can add. */
  proposedBytes = 0;
  readonly #tree: Tree;
  readonly #maxBytes: number;
  readonly #overhead: Overhead;
  #sweptMs = -Infinity;
  /** The smallest size of the tree since it became full. It may be far above a limit that was lowered. */
  #fullBytes = Infinity;

  constructor(group: GroupHandle, tree: Tree, maxBytes: number) {
    super(group);
    this.#tree = tree;
    this.#maxBytes = maxBytes;
    this.#overhead = new Overhead(tree);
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
    const heapBytes = isOversized ? 0 : this.#overhead.of(writeOf(kind) as Write, body, start, end);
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
    const growth = growthOf(tree, writeOf(kind) as Write, body, start, end);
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

class Overhead implements WriteVisitor {
  readonly #tree: Tree;
  #bytes = 0;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Returns the most memory that a valid entry can add beyond its own size, or 0 if it stores nothing. */
  of(write: Write, body: Buffer, start: number, end: number): number {
    this.#bytes = 0;
    write.visit(this, body, start, end, this.#tree.rules);
    return this.#bytes;
  }

  put(body: Buffer, from: number, to: number): void {
    this.#bytes += pathBytes(this.#tree, body, from, to);
  }

  /** Counts the directories that a key shares with the previous one only once. */
  batch(body: Buffer, walk: BatchPutWalk): void {
    const words = new DataView(body.buffer, body.byteOffset, body.length);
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
      this.put(body, at, keyEnd);
      previous = keyStart;
      previousEnd = keyEnd;
    }
  }

  mkdir(body: Buffer, from: number, to: number): void {
    this.#bytes += DIRECTORY_BYTES + pathBytes(this.#tree, body, from, to);
  }

  delete(): void {}

  operation(operation: TxnWrite): void {
    if (operation.kind !== OperationKind.delete) {
      const depth = this.#tree.rules.hasDirectories ? operation.key.split("/").length : 1;
      this.#bytes += DIRECTORY_BYTES * depth;
    }
  }

  grantLease(): void {
    this.#bytes += LEASE_OBJECT_BYTES;
  }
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
