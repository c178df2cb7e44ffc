// Hot path: per applied entry. Bench: bench/store.bench.ts. No closures, no promises, no views.
import type { EntryCursor } from "@dt/raft";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { readCas, type CasResult } from "../command/write/cas.ts";
import { checkDelete, deleteKeyStart, isRecursiveDelete } from "../command/write/delete.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { keptBytes, readKeep } from "../command/keep.ts";
import { checkMkdir } from "../command/write/mkdir.ts";
import {
  EntryKind,
  HISTORY_LEVEL,
  LARGE_VALUE_LEVEL,
  TXN_LEVEL,
  TXN_WORK_LEVEL,
} from "../command/numbers.ts";
import { readRequest } from "../command/request-reader.ts";
import { readTxns } from "../command/txn/txn-fields.ts";
import { MAX_TXN_WORK, TXN_WORK_PER_NODE } from "../command/txn/txn-numbers.ts";
import { writeLease } from "./lease-writer.ts";
import { Rejection } from "../rejection.ts";
import { checkKey, keyStart, readKey } from "../store/byte-key.ts";
import { DirectoryNode, type Node } from "../store/node.ts";
import { PREFETCH_KEYS, PREFETCH_MIN_NODES } from "../store/prefetch.ts";
import { FIRST_MAX_VALUE_BYTES, MAX_VALUE_BYTES } from "../store/record.ts";
import type { Tree } from "../store/tree.ts";
import type { Job } from "../store/work.ts";
import { TxnRunner } from "./txn-runner.ts";

/**
 * The result of applying an entry. A negative number is a rejection of the whole entry. Otherwise:
 *
 * - put, delete and mkdir: the revision, or 0 if nothing changed
 * - compare-and-swap: a `CasResult`
 * - batch put: one revision or rejection per put
 * - transactions and changes of the history limits: the encoded response body
 */
export type KvResult = number | CasResult | readonly number[] | Buffer;

/** An entry whose work depends on the tree is a job. After its first slice, a job no longer reads the entry's buffer. */
export type Applying = KvResult | Job<KvResult>;

export function isJob(applying: Applying): applying is Job<KvResult> {
  return typeof applying !== "number" && "next" in applying;
}

/** Start and end offsets of the prefetched keys. */
const bounds = new Int32Array(2 * PREFETCH_KEYS);
/** A batch put may exceed its slice by this much, so an ordinary batch is never split. */
const BATCH_OVERRUN_WORK = 50_000;
const NO_NODES: readonly (Node | null)[] = [];

/** Applies entries to one tree. An entry that cannot be applied returns a rejection and changes nothing. */
export class TreeWriter {
  readonly tree: Tree;
  /** The limit for the current entry. */
  #maxValueBytes: number = MAX_VALUE_BYTES;
  /** Prefetched nodes for the next puts, starting at `#aheadAt`. Valid while the tree's era is `#aheadEra`. */
  #ahead = NO_NODES;
  #aheadAt = 0;
  #aheadEra = 0;

  constructor(tree: Tree) {
    this.tree = tree;
  }

  /** Applies one command. `kind` is an EntryKind, and `level` is the group's feature level at the entry. */
  apply(
    kind: number,
    buf: Buffer,
    start: number,
    end: number,
    timestampMs: number,
    level: number,
    term: number,
  ): Applying {
    this.tree.history.isKept = level >= HISTORY_LEVEL;
    this.#maxValueBytes = level >= LARGE_VALUE_LEVEL ? MAX_VALUE_BYTES : FIRST_MAX_VALUE_BYTES;
    switch (kind) {
      case EntryKind.put: {
        const keyEnd = keyFieldEnd(buf, start, end);
        return keyEnd < 0
          ? Rejection.requestMalformed
          : this.#put(buf, start + KEY_LENGTH_BYTES, keyEnd, keyEnd, end, timestampMs);
      }
      case EntryKind.delete:
        return this.#delete(buf, start, end, timestampMs);
      case EntryKind.cas:
        return this.#cas(buf, start, end, timestampMs);
      case EntryKind.batchPut:
        return this.#batchPut(buf, start, end, timestampMs);
      case EntryKind.mkdir:
        return this.#mkdir(buf, start, end, timestampMs);
      default:
        return level < TXN_LEVEL
          ? Rejection.unknownCommand
          : this.#applyLater(kind, buf, start, end, timestampMs, level, term);
    }
  }

  /** Prefetches the keys of the put at `entries` and of the puts directly after it. Returns their number. */
  prefetchPuts(entries: EntryCursor): number {
    // The cursor may come from the application.
    if (this.tree.nodeCount < PREFETCH_MIN_NODES || typeof entries.lookAhead !== "function") {
      return PREFETCH_KEYS;
    }
    const { buf } = entries;
    const count = entries.lookAhead(bounds);
    for (let i = 0; i < 2 * count; i += 2) {
      const start = bounds[i] as number;
      // A malformed entry counts as an empty key.
      const keyEnd = Math.max(start, keyFieldEnd(buf, start, bounds[i + 1] as number));
      bounds[i] = keyStart(buf, Math.min(start + KEY_LENGTH_BYTES, keyEnd), keyEnd);
      bounds[i + 1] = keyEnd;
    }
    if (count > 1) {
      this.#prefetch(buf, count);
    }
    return count;
  }

  /** Applies the entry kinds that require TXN_LEVEL. */
  #applyLater(
    kind: number,
    buf: Buffer,
    start: number,
    end: number,
    timestampMs: number,
    level: number,
    term: number,
  ): Applying {
    switch (kind) {
      case EntryKind.txn:
        return this.#txns(Buffer.from(buf.subarray(start, end)), timestampMs, level);
      case EntryKind.lease:
        return writeLease(this.tree, buf, start, end, timestampMs, level, term);
      case EntryKind.compact:
        return this.#compact(buf, start, end);
      case EntryKind.keep: {
        const change = readKeep(buf, start, end, this.tree.rules);
        if (typeof change === "number") {
          return change;
        }
        const { history } = this.tree;
        history.keep({ ...history.limits, ...change }, timestampMs);
        return keptBytes({ oldestRevision: history.floor, ...history.limits });
      }
      default:
        return Rejection.unknownCommand;
    }
  }

  /** Returns the oldest revision left in the history. */
  #compact(buf: Buffer, start: number, end: number): number {
    const { history, rules } = this.tree;
    const revision = readRequest(buf, start, end, rules, ({ bytes }) => ({ floor: bytes.u64() }));
    if (typeof revision === "number") {
      return revision;
    }
    // Compacting at the current revision + 1 discards the whole history.
    if (revision.floor > this.tree.revision + 1) {
      return Rejection.futureRevision;
    }
    history.forgetBelow(revision.floor);
    return history.floor;
  }

  #put(
    buf: Buffer,
    keyFieldStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    timestampMs: number,
  ): number {
    if (valueEnd - valueStart > this.#maxValueBytes) {
      return Rejection.valueTooLarge;
    }
    const keyFrom = keyStart(buf, keyFieldStart, keyEnd);
    const node = this.#find(buf, keyFrom, keyEnd);
    if (node === null) {
      // An existing key was validated when it was created.
      const rejection = checkKey(buf, keyFrom, keyEnd);
      return rejection === 0
        ? this.tree.create(readKey(buf, keyFrom, keyEnd), buf, valueStart, valueEnd, timestampMs)
        : rejection;
    }
    return node instanceof DirectoryNode
      ? Rejection.isDirectory
      : this.tree.update(node, buf, valueStart, valueEnd, timestampMs);
  }

  #delete(buf: Buffer, start: number, end: number, timestampMs: number): number | Job<number> {
    const rejection = checkDelete(buf, start, end);
    if (rejection !== 0) {
      return rejection;
    }
    const key = readKey(buf, deleteKeyStart(buf, start, end), end);
    const isRecursive = isRecursiveDelete(buf, start);
    const subtree = isRecursive ? this.tree.findSubtree(key) : null;
    return subtree === null
      ? this.tree.remove(key, isRecursive, timestampMs)
      : this.tree.removeNode(subtree, timestampMs);
  }

  #mkdir(buf: Buffer, start: number, end: number, timestampMs: number): number {
    const rejection = checkMkdir(buf, start, end);
    return rejection === 0
      ? this.tree.makeDirectory(readKey(buf, keyStart(buf, start, end), end), timestampMs)
      : rejection;
  }

  #cas(buf: Buffer, start: number, end: number, timestampMs: number): CasResult | Rejection {
    const fields = readCas(buf, start, end);
    if (typeof fields === "number") {
      return fields;
    }
    if (end - fields.expectedEnd > this.#maxValueBytes) {
      return Rejection.valueTooLarge;
    }
    const { keyStart: keyFrom, keyEnd, expectedStart, expectedEnd, revision: expected } = fields;
    const node = this.tree.findAt(buf, keyFrom, keyEnd);
    if (node instanceof DirectoryNode) {
      return Rejection.isDirectory;
    }
    if (node === null) {
      const rejection = checkKey(buf, keyFrom, keyEnd);
      if (rejection !== 0) {
        return rejection;
      }
      return expected === 0
        ? swapped(
            this.tree.create(readKey(buf, keyFrom, keyEnd), buf, expectedEnd, end, timestampMs),
          )
        : { isSwapped: false, modRevision: 0 };
    }
    const isExpected =
      expected < 0 ? node.holds(buf, expectedStart, expectedEnd) : node.modRevision === expected;
    return isExpected
      ? swapped(this.tree.update(node, buf, expectedEnd, end, timestampMs))
      : { isSwapped: false, modRevision: node.modRevision };
  }

  *#txns(body: Buffer, timestampMs: number, level: number): Job<Buffer | Rejection> {
    const { tree } = this;
    const txns = readTxns(body, 0, body.length, tree.rules);
    if (typeof txns === "number") {
      return txns;
    }
    if (tree.slice.spend(body.length >> 3)) {
      yield;
    }
    const maxWork =
      level < TXN_WORK_LEVEL ? Infinity : MAX_TXN_WORK + TXN_WORK_PER_NODE * tree.nodeCount;
    return yield* new TxnRunner(tree, body, timestampMs, maxWork).run(txns);
  }

  #batchPut(buf: Buffer, start: number, end: number, timestampMs: number): Applying {
    const walk = new BatchPutWalk(buf, start, end);
    const rejection = walk.check();
    if (rejection !== 0) {
      return rejection;
    }
    const outcomes: number[] = [];
    const ahead =
      this.tree.nodeCount < PREFETCH_MIN_NODES ? null : new BatchPutWalk(buf, start, end);
    for (let i = 0, count = walk.count; i < count && walk.next(); i++) {
      if (this.tree.slice.left < -BATCH_OVERRUN_WORK) {
        return this.#finishBatch(Buffer.from(buf.subarray(start, end)), outcomes, timestampMs);
      }
      if (ahead !== null && i % PREFETCH_KEYS === 0) {
        this.#prefetchBatch(buf, ahead);
      }
      const { keyStart: keyFrom, keyEnd, valueStart, valueEnd } = walk;
      outcomes.push(this.#put(buf, keyFrom, keyEnd, valueStart, valueEnd, timestampMs));
    }
    return outcomes;
  }

  /** Applies the puts after those with `outcomes` in slices. Deep keys can create thousands of directories each. */
  *#finishBatch(body: Buffer, outcomes: number[], timestampMs: number): Job<readonly number[]> {
    const walk = new BatchPutWalk(body, 0, body.length);
    this.#ahead = NO_NODES;
    for (let i = 0; i < walk.count && walk.next(); i++) {
      if (i === outcomes.length) {
        if (this.tree.slice.left <= 0) {
          yield;
        }
        const { keyStart: keyFrom, keyEnd, valueStart, valueEnd } = walk;
        outcomes.push(this.#put(body, keyFrom, keyEnd, valueStart, valueEnd, timestampMs));
      }
    }
    return outcomes;
  }

  #prefetchBatch(buf: Buffer, walk: BatchPutWalk): void {
    let count = 0;
    for (; count < PREFETCH_KEYS && walk.next(); count++) {
      bounds[2 * count] = keyStart(buf, walk.keyStart, walk.keyEnd);
      bounds[2 * count + 1] = walk.keyEnd;
    }
    this.#prefetch(buf, count);
  }

  #prefetch(buf: Buffer, count: number): void {
    this.#ahead = this.tree.prefetch(buf, bounds, count);
    this.#aheadAt = 0;
    this.#aheadEra = this.tree.era;
  }

  /** Finds the node for the next put, using the prefetched one if it is still valid. */
  #find(buf: Buffer, start: number, end: number): Node | null {
    const ahead = this.#ahead;
    const isAhead = ahead.length > 0 && this.#aheadEra === this.tree.era;
    const node = isAhead ? (ahead[this.#aheadAt++] as Node | null) : null;
    if (!isAhead || this.#aheadAt === ahead.length) {
      this.#ahead = NO_NODES;
    }
    return this.tree.findAhead(node, buf, start, end);
  }
}

function swapped(outcome: number): CasResult | Rejection {
  return outcome < 0 ? (outcome as Rejection) : { isSwapped: true, revision: outcome };
}
