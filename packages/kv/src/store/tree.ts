// Hot path: per operation. Bench: bench/store.bench.ts. No closures, no promises.
import assert from "node:assert/strict";
import { Rejection } from "../rejection.ts";
import { isKeyAt, ROOT_KEY, type ByteKey } from "./byte-key.ts";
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

/** Nodes in one tree, at most. */
export const MAX_NODES = 10_000_000;

/**
 * Nodes by key, and the children of each directory in order. Every write that changes something takes the next
 * revision, whatever it creates or removes on the way; a refused write and one that finds nothing to do take none.
 *
 * The methods that write return the revision, 0 when there was nothing to do, or a Refusal. Keys must be
 * well-formed where a node may be created; elsewhere an ill-formed key is just one that is not there.
 */
export class Tree implements TreeReader {
  #root: DirectoryNode = new DirectoryNode(ROOT_KEY);
  #nodes = new KeyIndex();
  #records = new RecordSpace();
  #removed: RemovedNodes;
  readonly rules: KeyRules;
  readonly leases: Leases = new Leases();
  readonly history: History;
  readonly #maxNodes: number;
  #era = 0;
  /** Writes are part of one that is not finished yet. */
  #isOpen = false;

  constructor(maxNodes: number = MAX_NODES, rules: KeyRules = TREE_KEYS) {
    this.#maxNodes = maxNodes;
    this.rules = rules;
    this.#removed = new RemovedNodes(rules);
    this.history = new History(this.#records, this.#removed);
    this.#records.create(this.#root, 0, 0, NO_RECORD, 0, 0);
    this.#nodes.add(this.#root);
  }

  get root(): DirectoryNode {
    return this.#root;
  }

  /** Revision of the last write; 0 for a new tree. */
  get revision(): number {
    return this.history.revision;
  }

  /** Whether what is overwritten can be read later. */
  get keepsHistory(): boolean {
    return this.history.isKept;
  }

  /** Values and directories, the root not counted. */
  get nodeCount(): number {
    return this.#nodes.count - 1;
  }

  find(key: ByteKey): Node | null {
    return this.#nodes.findKey(key);
  }

  /** As `find`, for a key that lies in buf[start, end); makes no string of it. */
  findAt(buf: Buffer, start: number, end: number): Node | null {
    return this.#nodes.find(buf, start, end);
  }

  /** As `prefetchKeys`. */
  prefetch(buf: Buffer, bounds: Int32Array, count: number): (Node | null)[] {
    return prefetchKeys(this.#nodes, buf, bounds, count);
  }

  /** As `findAt`, without a search where `ahead` is the node: what `prefetch` has given for the key in this era. */
  findAhead(ahead: Node | null, buf: Buffer, start: number, end: number): Node | null {
    return ahead !== null && ahead.isInTree && isKeyAt(ahead.key, buf, start, end)
      ? ahead
      : this.#nodes.find(buf, start, end);
  }

  /** Rises when the tree becomes what another one was, see `takeOver`. */
  get era(): number {
    return this.#era;
  }

  /** What the tree holds at present under the key of `node`, which was found in it in `era`. */
  findAgain(node: Node, era: number): Node | null {
    return era === this.#era && node.isInTree ? node : this.find(node.key);
  }

  walk(directory: DirectoryNode, after: ByteKey | null): NodeWalk {
    return directory.children.walk(after);
  }

  /**
   * The tree as it was after `revision`, for as long as the current call lasts. Null for a revision that is to come, or below
   * `history.floor - 1`.
   */
  at(revision: number): TreeReader | null {
    if (revision === this.revision) {
      return this;
    }
    const isKept = revision >= this.history.floor - 1 && revision < this.revision;
    return isKept ? new TreeAt(this, this.#removed, revision) : null;
  }

  /**
   * The tree as it is now, for as long as the caller likes, who has to close it. With `hasHistory` what the history has now
   * stays in memory, too.
   */
  pin(hasHistory: boolean = false): PinnedTree {
    return new PinnedTree(this, this.#removed, hasHistory);
  }

  /** All writes until `commit` or `rollBack` are one, with one revision. */
  begin(): void {
    this.#isOpen = true;
  }

  /** Returns the revision of the writes since `begin`, 0 when they changed nothing. */
  commit(timestampMs: number): number {
    const before = this.revision;
    this.#isOpen = false;
    this.history.commit(timestampMs);
    return this.revision === before ? 0 : this.revision;
  }

  /** There were no writes since `begin`. */
  rollBack(): void {
    this.#isOpen = false;
    this.history.rollBack(this.#undo);
  }

  /** Gives a node of this tree a copy of source[start, end) as its new value; it belongs to `lease` alone from now on. */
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
   * Creates a value, a copy of source[start, end), and the directories above it. `key` is well-formed and not there yet.
   * Refuses with parentIsValue and storeFull.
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
   * Creates a directory and those above it; 0 when it is there already. `key` is well-formed.
   * Refuses with notDirectory, parentIsValue and storeFull.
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
   * Removes a value, an empty directory, or with `isRecursive` a directory with everything in it; 0 when nothing
   * is there. Refuses with isRoot and notEmpty.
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
    this.#parentOf(node).children.remove(node);
    this.#forget(node, timestampMs);
    if (node instanceof DirectoryNode) {
      this.#forgetBelow(node, timestampMs);
    }
    return this.#end(this.revision + 1, timestampMs);
  }

  /** Ends a lease and removes all that goes with it, as one write. Returns its revision, 0 when there was nothing. */
  endLease(lease: Lease, timestampMs: number): number {
    // The order is part of the history.
    const nodes = [...lease.nodes].toSorted((a, b) => this.rules.compare(a.key, b.key));
    this.begin();
    for (const node of nodes) {
      // What is in a directory went with it.
      if (node.isInTree) {
        this.remove(node.key, true, timestampMs);
      }
    }
    this.leases.remove(lease);
    return this.commit(timestampMs);
  }

  /** Takes in the nodes of a snapshot, while there are none. They are found when that is finished. */
  restoreNodes(): NodeRestore {
    return new NodeRestore(this, this.#nodes, this.#records);
  }

  /** The last write had this revision, and the history begins behind it. Only for who builds the tree. */
  startAt(revision: number): void {
    this.history.startAt(revision);
  }

  /** Takes in the history that `startAt` left out: `count` changes, back to the revision `floor`. */
  restoreHistory(floor: number, count: number): HistoryRestore {
    return new HistoryRestore(
      this,
      this.history.restore(floor, count),
      this.#removed,
      this.#records,
    );
  }

  /** Becomes what `other` is, at once; `other` must not be used any more. */
  takeOver(other: Tree): void {
    this.#root = other.#root;
    this.#nodes = other.#nodes;
    this.#records = other.#records;
    this.#removed = other.#removed;
    this.leases.takeOver(other.leases);
    this.#era++;
    this.history.takeOver(other.history);
  }

  /**
   * The directory at `key`, created together with those above it when it is not there. Nothing is created when
   * it refuses. `moreNodes` is how many nodes the caller is going to add itself. Those above it get no lease.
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

  #add(directory: DirectoryNode, node: Node): void {
    directory.children.insert(node);
    this.#nodes.add(node);
  }

  #parentOf(node: Node): DirectoryNode {
    const parent = this.#nodes.findKey(this.rules.parentOf(node.key));
    assert(parent instanceof DirectoryNode);
    return parent;
  }

  /** A write is whole, unless it is a part of one. */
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

  /** `node` has another record, or none, in place of buf[start, end). */
  #changed(node: Node, timestampMs: number, buf: Buffer, start: number, end: number): void {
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

  /** A directory before what is in it. What was removed stays in its list, see `#undo`. */
  #forgetBelow(directory: DirectoryNode, timestampMs: number): void {
    const walk = new TreeWalk(this, directory, null, true);
    for (let node = walk.next(); node !== null; node = walk.next()) {
      this.#forget(node, timestampMs);
    }
  }

  /** Gives `node` its record buf[start, end) back, or takes it out of the tree when `end` is 0. */
  readonly #undo = (node: Node, buf: Buffer, start: number, end: number): void => {
    const { recordBuf, recordStart, recordEnd } = node;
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
      // A directory that was removed itself comes back with the list of its children.
      const parent = this.#nodes.findKey(this.rules.parentOf(node.key));
      if (parent instanceof DirectoryNode) {
        parent.children.insert(node);
      }
    }
  };
}
