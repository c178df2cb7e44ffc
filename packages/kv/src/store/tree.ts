// Hot path: per operation. Bench: bench/store.bench.ts. No closures, no promises.
import assert from "node:assert/strict";
import { Lane } from "@dt/rpc/internal";
import { Rejection } from "../rejection.ts";
import { isKeyAt, readKey, ROOT_KEY, type ByteKey } from "./byte-key.ts";
import { DroppedDeletes } from "./history/dropped-deletes.ts";
import { HistoryRestore } from "./history/history-restore.ts";
import { History } from "./history/history.ts";
import { KeyIndex } from "./key-index.ts";
import { TREE_KEYS, type KeyRules } from "./key-rules.ts";
import { Leases, NO_LEASE, type Lease } from "./leases.ts";
import { DirectoryNode, ValueNode, type Node } from "./node.ts";
import { NodeRestore } from "./node-restore.ts";
import { prefetchKeys } from "./prefetch.ts";
import { NO_RECORD, RecordSpace } from "./record-space.ts";
import { hasLease, readLease } from "./record.ts";
import { RemovedNodes } from "./history/removed-nodes.ts";
import { PinnedTree, TreeAt } from "./history/tree-at.ts";
import type { NodeWalk, TreeReader } from "./tree-reader.ts";
import { TreeWalk } from "./tree-walk.ts";
import {
  bytesWork,
  complete,
  keyWork,
  NODE_WORK,
  Slice,
  SLICE_WORK,
  sortInSlices,
  UPDATE_WORK,
  type Job,
} from "./work.ts";

/** Maximum number of values and directories in a tree. */
export const MAX_NODES = 10_000_000;

/** The approximate heap memory of a value, a directory and a lease, excluding keys and records. */
export const VALUE_BYTES = 200;
export const DIRECTORY_BYTES = 600;
export const LEASE_OBJECT_BYTES = 400;

/** Defragmentation visits every node, so it waits until this much, and a quarter of the tree's size, is in sparse slabs. */
const MIN_SPARSE_BYTES = 4 << 20;
const defragmenting = new Lane("long");

/**
 * Stores nodes by key, and the children of each directory in order. A write that changes anything gets one
 * new revision, however many nodes it creates or removes. A rejected or no-op write gets none.
 *
 * Write methods return the revision, 0 if nothing changed, or a Rejection. Keys must be well-formed
 * for methods that may create a node. Other methods treat a malformed key as absent.
 */
export class Tree implements TreeReader {
  #root: DirectoryNode = new DirectoryNode(ROOT_KEY);
  #nodes = new KeyIndex();
  #records = new RecordSpace();
  #removed: RemovedNodes;
  readonly rules: KeyRules;
  readonly leases: Leases = new Leases();
  readonly history: History;
  /** Counts the work of writes. The jobs of this tree yield when it is used up. */
  readonly slice: Slice = new Slice(0);
  /** True between the slices of a write. Reads then see the state before that write. */
  isPaused = false;
  #nodeBytes = 0;
  #recordBytes = 0;
  readonly #maxNodes: number;
  #era = 0;
  /** True between `begin` and `commit` or `rollBack`. */
  #isOpen = false;
  /** The slabs that are being emptied, and the last key visited. */
  #draining: { readonly slabs: ReadonlySet<Buffer>; after: ByteKey | null } | null = null;
  #isDefragmentDue = false;

  constructor(maxNodes: number = MAX_NODES, rules: KeyRules = TREE_KEYS) {
    this.#maxNodes = maxNodes;
    this.rules = rules;
    this.#removed = new RemovedNodes(rules);
    this.history = new History(
      this.#records,
      this.#removed,
      rules.hasDirectories ? null : new DroppedDeletes(),
    );
    this.history.onFreed = () => this.#scheduleDefragment();
    this.#records.create(this.#root, 0, 0, NO_RECORD, 0, 0);
    this.#nodes.add(this.#root);
  }

  get root(): DirectoryNode {
    return this.#root;
  }

  /** The revision of the last write, or 0 for a new tree. */
  get revision(): number {
    return this.history.revision;
  }

  /** Whether overwritten values can be read later. */
  get keepsHistory(): boolean {
    return this.history.isKept;
  }

  /** The number of values and directories, excluding the root. */
  get nodeCount(): number {
    return this.#nodes.count - 1;
  }

  /** The approximate memory of the keys, values and leases, excluding the history. */
  get bytes(): number {
    return this.heapBytes + this.#recordBytes;
  }

  /** The part of `bytes` that is on the JavaScript heap. */
  get heapBytes(): number {
    return this.#nodeBytes + this.leases.size * LEASE_OBJECT_BYTES;
  }

  find(key: ByteKey): Node | null {
    return this.isPaused ? this.#committed().find(key) : this.#nodes.findKey(key);
  }

  findLatest(key: ByteKey): Node | null {
    return this.#nodes.findKey(key);
  }

  /** Like `find` for the key buf[start, end), without creating a string. */
  findAt(buf: Buffer, start: number, end: number): Node | null {
    return this.isPaused ? this.find(readKey(buf, start, end)) : this.#nodes.find(buf, start, end);
  }

  /** See `prefetchKeys`. */
  prefetch(buf: Buffer, bounds: Int32Array, count: number): (Node | null)[] {
    return prefetchKeys(this.#nodes, buf, bounds, count);
  }

  /** Like `findAt`, but skips the lookup if `ahead` matches. `ahead` is the result of `prefetch` in the current era. */
  findAhead(ahead: Node | null, buf: Buffer, start: number, end: number): Node | null {
    return ahead !== null && !this.isPaused && ahead.isInTree && isKeyAt(ahead.key, buf, start, end)
      ? ahead
      : this.findAt(buf, start, end);
  }

  /** Increases whenever `takeOver` replaces the contents. */
  get era(): number {
    return this.#era;
  }

  /** Returns the current node for the key of `node`, which was found in `era` while the tree was not paused. */
  findAgain(node: Node, era: number): Node | null {
    return era === this.#era && !this.isPaused && node.isInTree ? node : this.find(node.key);
  }

  walk(directory: DirectoryNode, after: ByteKey | null, isDescending: boolean = false): NodeWalk {
    if (this.isPaused) {
      return this.#committed().walk(directory, after, isDescending);
    }
    return isDescending ? directory.children.walkBack(after) : directory.children.walk(after);
  }

  /**
   * Returns the tree as of `revision`, valid during the current call. Returns null for a future
   * revision or one below `history.floor - 1`.
   */
  at(revision: number): TreeReader | null {
    if (revision === this.revision) {
      return this;
    }
    const isKept = revision >= this.history.floor - 1 && revision < this.revision;
    return isKept ? new TreeAt(this, this.#removed, revision) : null;
  }

  /**
   * Returns a point-in-time view, which the caller must close. With `hasHistory`, it also retains the current history.
   * `at` must accept `revision`.
   */
  pin(hasHistory: boolean = false, revision: number = this.revision): PinnedTree {
    return new PinnedTree(this, this.#removed, hasHistory, revision);
  }

  /** Groups all writes until `commit` or `rollBack` into one revision. */
  begin(): void {
    this.#isOpen = true;
  }

  /** Returns the revision of the writes since `begin`, or 0 if they changed nothing. */
  commit(timestampMs: number): number {
    const before = this.revision;
    this.#isOpen = false;
    this.history.commit(timestampMs);
    return this.revision === before ? 0 : this.revision;
  }

  /** Undoes all writes since `begin`. */
  rollBack(): Job<void> {
    this.#isOpen = false;
    return this.history.rollBack(this.#undo, this.slice);
  }

  /** Sets the value of a node to a copy of source[start, end), and replaces its lease with `lease`. */
  update(
    node: Node,
    source: Buffer,
    start: number,
    end: number,
    timestampMs: number,
    lease: bigint | null = null,
  ): number {
    const { recordBuf, recordStart, recordEnd } = node;
    const revision = this.revision + 1;
    this.#records.replace(node, revision, timestampMs, source, start, end, lease);
    this.#changed(node, timestampMs, recordBuf, recordStart, recordEnd);
    return this.#end(revision, timestampMs);
  }

  /**
   * Creates a value from a copy of source[start, end), and any missing parents. `key` must be
   * well-formed and absent. Can return the rejections parentIsValue and storeFull.
   */
  create(
    key: ByteKey,
    source: Buffer,
    start: number,
    end: number,
    timestampMs: number,
    lease: bigint | null = null,
  ): number {
    const revision = this.revision + 1;
    const parent = this.#makeDirectory(this.rules.parentOf(key), 1, revision, timestampMs);
    if (typeof parent === "number") {
      return parent;
    }
    const node = new ValueNode(key);
    this.#records.create(node, revision, timestampMs, source, start, end, lease);
    this.#add(parent, node);
    this.#changed(node, timestampMs, NO_RECORD, 0, 0);
    return this.#end(revision, timestampMs);
  }

  /**
   * Creates a directory and any missing parents. Returns 0 if it exists. `key` must be well-formed.
   * Can return the rejections notDirectory, parentIsValue and storeFull.
   */
  makeDirectory(key: ByteKey, timestampMs: number, lease: bigint | null = null): number {
    const node = this.#nodes.findKey(key);
    if (node !== null) {
      return node instanceof DirectoryNode ? 0 : Rejection.notDirectory;
    }
    const revision = this.revision + 1;
    const made = this.#makeDirectory(key, 0, revision, timestampMs, lease);
    if (typeof made === "number") {
      return made;
    }
    return this.#end(revision, timestampMs);
  }

  /**
   * Removes a value or an empty directory, or with `isRecursive` a whole subtree. Returns 0 if the
   * key is absent. Can return the rejections isRoot and notEmpty.
   */
  remove(key: ByteKey, isRecursive: boolean, timestampMs: number): number {
    if (key === ROOT_KEY) {
      return Rejection.isRoot;
    }
    const node = this.#nodes.findKey(key);
    if (node === null) {
      return 0;
    }
    if (!isRecursive && node instanceof DirectoryNode && node.children.count > 0) {
      return Rejection.notEmpty;
    }
    if (node instanceof DirectoryNode && node.children.count > 0) {
      return complete(this.removeNode(node, timestampMs), this.slice);
    }
    this.#parentOf(node).children.remove(node);
    this.#forget(node, timestampMs);
    return this.#end(this.revision + 1, timestampMs);
  }

  /** Returns the directory at `key` if it has contents and can be removed. Use `removeNode` to remove it in slices. */
  findSubtree(key: ByteKey): DirectoryNode | null {
    const node = key === ROOT_KEY ? null : this.#nodes.findKey(key);
    return node instanceof DirectoryNode && node.children.count > 0 ? node : null;
  }

  /** Removes a node other than the root, with its subtree, in one write. Returns the revision. */
  *removeNode(top: Node, timestampMs: number): Job<number> {
    this.#parentOf(top).children.remove(top);
    this.#forget(top, timestampMs);
    if (top instanceof DirectoryNode) {
      // A directory is removed before its contents. Removed nodes stay in their parent's child list, for `#undo`.
      const walk = new TreeWalk(this, top, null, true);
      for (let node = walk.next(); node !== null; node = walk.next()) {
        this.#forget(node, timestampMs);
        if (this.slice.left <= 0) {
          yield;
        }
      }
    }
    return this.#end(this.revision + 1, timestampMs);
  }

  /** Removes the nodes and their subtrees, after `begin`. A directory must precede its contents. */
  *removeNodes(nodes: readonly Node[], timestampMs: number): Job<void> {
    for (const node of nodes) {
      // Skip nodes that were already removed with their directory.
      if (node.isInTree) {
        yield* this.removeNode(node, timestampMs);
      }
      if (this.slice.spend(1)) {
        yield;
      }
    }
  }

  /** Removes a lease and its keys in one write. Returns the revision, or 0 if it had no keys. */
  *endLease(lease: Lease, timestampMs: number): Job<number> {
    // The order is recorded in the history, so it must be deterministic.
    const nodes = yield* sortInSlices(
      [...lease.nodes],
      (a, b) => this.rules.compare(a.key, b.key),
      ({ key }) => keyWork(key),
      this.slice,
    );
    this.begin();
    yield* this.removeNodes(nodes, timestampMs);
    this.leases.remove(lease);
    return this.commit(timestampMs);
  }

  /** Starts restoring nodes from a snapshot into an empty tree. They can be found once the restore has finished. */
  restoreNodes(): NodeRestore {
    return new NodeRestore(this, this.#nodes, this.#records, (node) =>
      this.#resize(node, 0, node.recordEnd - node.recordStart),
    );
  }

  /** Sets the current revision and starts an empty history after it. Only for building a tree. */
  startAt(revision: number): void {
    this.history.startAt(revision);
  }

  /** Restores the history before the revision given to `startAt`: `count` changes, back to the revision `floor`. */
  restoreHistory(floor: number, count: number): HistoryRestore {
    return new HistoryRestore(
      this,
      this.history.restore(floor, count),
      this.#removed,
      this.#records,
    );
  }

  /** Atomically takes the contents of `other`, which must not be used afterwards. */
  takeOver(other: Tree): void {
    this.#root = other.#root;
    this.#nodes = other.#nodes;
    this.#records = other.#records;
    this.#draining = null;
    other.isPaused = true; // Ends its defragmentation.
    this.#removed = other.#removed;
    this.leases.takeOver(other.leases);
    this.#nodeBytes = other.#nodeBytes;
    this.#recordBytes = other.#recordBytes;
    this.#isOpen = false;
    this.isPaused = false;
    this.#era++;
    this.history.takeOver(other.history);
  }

  /**
   * Returns the directory at `key`, creating it and its parents if needed. A rejection creates nothing.
   * `moreNodes` is the number of nodes that the caller will add. The parents get no lease.
   */
  #makeDirectory(
    key: ByteKey,
    moreNodes: number,
    revision: number,
    timestampMs: number,
    lease: bigint | null = null,
  ): DirectoryNode | Rejection {
    const missing: ByteKey[] = [];
    let at = key;
    let found = this.#nodes.findKey(at);
    while (found === null) {
      missing.push(at);
      at = this.rules.parentOf(at);
      found = this.#nodes.findKey(at);
    }
    if (!(found instanceof DirectoryNode)) {
      return Rejection.parentIsValue;
    }
    if (this.nodeCount + missing.length + moreNodes > this.#maxNodes) {
      return Rejection.storeFull;
    }
    let directory = found;
    for (let i = missing.length - 1; i >= 0; i--) {
      const made = new DirectoryNode(missing[i] as ByteKey);
      this.#records.create(made, revision, timestampMs, NO_RECORD, 0, 0, i === 0 ? lease : null);
      this.#add(directory, made);
      this.#changed(made, timestampMs, NO_RECORD, 0, 0);
      directory = made;
    }
    return directory;
  }

  #sparseLimit(): number {
    return Math.max(MIN_SPARSE_BYTES, this.bytes / 4);
  }

  #scheduleDefragment(): void {
    if (
      !this.#isDefragmentDue &&
      (this.#draining !== null || this.#records.releasedBytes >= this.#sparseLimit())
    ) {
      this.#isDefragmentDue = true;
      defragmenting.defer(this.#defragment);
    }
  }

  /** Moves records out of sparse slabs for one slice. While a reader or a write holds records, it waits for the next `onFreed`. */
  readonly #defragment = (): void => {
    this.#isDefragmentDue = false;
    const { movableBelow } = this.history;
    if (movableBelow === 0 || this.isPaused || this.#isOpen) {
      return;
    }
    const draining = (this.#draining ??= {
      slabs: this.#records.drain(this.#sparseLimit()),
      after: null,
    });
    const walk = new TreeWalk(this, this.#root, draining.after, true);
    let work = 0;
    for (let node = walk.next(); node !== null && draining.slabs.size > 0; node = walk.next()) {
      if (draining.slabs.has(node.recordBuf) && node.modRevision < movableBelow) {
        this.#records.move(node);
        work += UPDATE_WORK + bytesWork(node.valueLength);
      }
      if (++work >= SLICE_WORK) {
        draining.after = node.key;
        this.#scheduleDefragment();
        return;
      }
    }
    this.#draining = null;
    // Slabs that kept a recent record take new ones again.
    this.#records.drain(Infinity);
  };

  #committed(): TreeReader {
    return new TreeAt(this, this.#removed, this.revision);
  }

  /** Accounts for a record that changed its size. A size of 0 means that the node is absent. */
  #resize(node: Node, before: number, after: number): void {
    this.#recordBytes += after - before;
    if (before === 0 || after === 0) {
      const bytes = node.key.length + (node instanceof ValueNode ? VALUE_BYTES : DIRECTORY_BYTES);
      this.#nodeBytes += after === 0 ? -bytes : bytes;
    }
  }

  #add(directory: DirectoryNode, node: Node): void {
    directory.children.insert(node);
    this.#nodes.add(node);
  }

  #parentOf(node: Node): DirectoryNode {
    const parent = this.#nodes.findKey(this.rules.parentOf(node.key));
    assert(parent instanceof DirectoryNode);
    return parent;
  }

  /** Commits the write, unless it is inside `begin`. */
  #end(revision: number, timestampMs: number): number {
    if (!this.#isOpen) {
      this.history.commit(timestampMs);
    }
    return revision;
  }

  #forget(node: Node, timestampMs: number): void {
    const { recordBuf, recordStart, recordEnd } = node;
    this.#nodes.remove(node);
    node.dropRecord();
    this.#changed(node, timestampMs, recordBuf, recordStart, recordEnd);
  }

  /** Called after the record buf[start, end) of `node` was replaced or dropped. */
  #changed(node: Node, timestampMs: number, buf: Buffer, start: number, end: number): void {
    const bytes = node.recordEnd - node.recordStart;
    this.#resize(node, end - start, bytes);
    this.slice.spend(
      (end > 0 && bytes > 0 ? UPDATE_WORK : NODE_WORK + 4 * keyWork(node.key)) + bytesWork(bytes),
    );
    this.history.add(node, timestampMs, buf, start, end);
    if (hasLease(start)) {
      this.#leaseOf(buf, start)?.nodes.delete(node);
    }
    if (hasLease(node.recordStart)) {
      this.#leaseOf(node.recordBuf, node.recordStart)?.nodes.add(node);
    }
  }

  #leaseOf(buf: Buffer, recordStart: number): Lease | null {
    return this.leases.find(readLease(buf, recordStart) ?? NO_LEASE);
  }

  /** Restores the record buf[start, end) of `node`, or removes the node if `end` is 0. */
  readonly #undo = (node: Node, buf: Buffer, start: number, end: number): void => {
    const { recordBuf, recordStart, recordEnd } = node;
    this.#resize(node, recordEnd - recordStart, end - start);
    if (recordEnd > 0) {
      if (hasLease(recordStart)) {
        this.#leaseOf(recordBuf, recordStart)?.nodes.delete(node);
      }
      this.#records.release(recordBuf, recordStart, recordEnd);
    }
    if (end === 0) {
      this.#parentOf(node).children.remove(node);
      this.#nodes.remove(node);
      node.dropRecord();
      return;
    }
    node.recordBuf = buf;
    node.recordStart = start;
    node.recordEnd = end;
    if (hasLease(start)) {
      this.#leaseOf(buf, start)?.nodes.add(node);
    }
    if (recordEnd === 0) {
      this.#nodes.add(node);
      // If the parent was also removed, it is restored with its child list intact.
      const parent = this.#nodes.findKey(this.rules.parentOf(node.key));
      if (parent instanceof DirectoryNode) {
        parent.children.insert(node);
      }
    }
  };
}
