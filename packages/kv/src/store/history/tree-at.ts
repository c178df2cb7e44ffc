import type { ByteKey } from "../byte-key.ts";
import { ChangeCursor } from "./change-cursor.ts";
import type { History, Pin } from "./history.ts";
import type { KeyRules } from "../key-rules.ts";
import { DirectoryNode, ValueNode, type Node } from "../node.ts";
import type { RemovedNodes } from "./removed-nodes.ts";
import type { NodeWalk, TreeReader, LiveTree } from "../tree-reader.ts";

/** A view of a tree as of one revision. The history must still hold all later changes. */
export class TreeAt implements TreeReader {
  readonly rules: KeyRules;
  readonly revision: number;
  readonly #tree: LiveTree;
  readonly #removed: RemovedNodes;

  constructor(tree: LiveTree, removed: RemovedNodes, revision: number) {
    this.#tree = tree;
    this.#removed = removed;
    this.rules = tree.rules;
    this.revision = revision;
  }

  find(key: ByteKey): Node | null {
    const node = this.#tree.findLatest(key) ?? this.#removed.find(key);
    return node === null ? null : versionAt(this.#tree.history, node, this.revision);
  }

  walk({ key }: DirectoryNode, after: ByteKey | null, isDescending = false): NodeWalk {
    // While a recursive delete is partly applied, the removed directory still lists the remaining nodes.
    const last = this.#tree.findLatest(key) ?? this.#removed.find(key);
    const [present, removed] = [
      last instanceof DirectoryNode ? last.children : null,
      this.#removed.childrenOf(key),
    ].map((list) => (isDescending ? list?.walkBack(after) : list?.walk(after)));
    const { history } = this.#tree;
    return new WalkAt(history, this.revision, present ?? null, removed ?? null, isDescending);
  }
}

/** A point-in-time view of a tree that is valid until `close`. Reads throw if a snapshot has replaced the tree. */
export class PinnedTree implements TreeReader {
  readonly rules: KeyRules;
  readonly revision: number;
  readonly root: DirectoryNode;
  readonly #tree: LiveTree;
  readonly #view: TreeAt;
  readonly #era: number;
  readonly #pin: Pin;

  constructor(tree: LiveTree, removed: RemovedNodes, hasHistory: boolean, revision: number) {
    this.rules = tree.rules;
    this.revision = revision;
    this.root = tree.root;
    this.#tree = tree;
    this.#era = tree.era;
    this.#view = new TreeAt(tree, removed, this.revision);
    this.#pin = tree.history.pin(hasHistory ? tree.history.floor - 1 : revision);
  }

  /** Returns the changes up to the pinned revision, newest first. Empty if the tree was pinned without its history. */
  changes(): ChangesBack {
    return new ChangesBack(this.#tree.history, this.#pin);
  }

  /** A snapshot has replaced the tree, so this view can no longer be read. */
  get isReplaced(): boolean {
    return this.#tree.era !== this.#era;
  }

  find(key: ByteKey): Node | null {
    this.#assertThere();
    return this.#view.find(key);
  }

  walk(directory: DirectoryNode, after: ByteKey | null, isDescending = false): NodeWalk {
    this.#assertThere();
    return this.#view.walk(directory, after, isDescending);
  }

  close(): void {
    this.#tree.history.unpin(this.#pin);
  }

  #assertThere(): void {
    if (this.isReplaced) {
      throw new Error("the tree was replaced while it was being read");
    }
  }
}

/** Iterates over the changes of a pinned history, newest first. */
class ChangesBack {
  readonly cursor: ChangeCursor;
  readonly #history: History;
  readonly #pin: Pin;
  #number: number;

  constructor(history: History, pin: Pin) {
    this.cursor = new ChangeCursor(0, 0, 0);
    this.#history = history;
    this.#pin = pin;
    this.#number = pin.end;
  }

  get left(): number {
    return this.#number - this.#pin.begin;
  }

  /** Loads the next change into `cursor`. Returns false at the end. */
  next(): boolean {
    if (this.left === 0) {
      return false;
    }
    this.#number--;
    this.#history.show(this.cursor, this.#number);
    return true;
  }
}

/** Merges live and removed nodes in key order, and returns each as of the revision. */
class WalkAt implements NodeWalk {
  readonly #history: History;
  readonly #revision: number;
  readonly #present: NodeWalk | null;
  readonly #removed: NodeWalk | null;
  readonly #isDescending: boolean;
  #nextPresent: Node | null;
  #nextRemoved: Node | null;

  constructor(
    history: History,
    revision: number,
    present: NodeWalk | null,
    removed: NodeWalk | null,
    isDescending: boolean,
  ) {
    this.#isDescending = isDescending;
    this.#history = history;
    this.#revision = revision;
    this.#present = present;
    this.#removed = removed;
    this.#nextPresent = present?.next() ?? null;
    this.#nextRemoved = removed?.next() ?? null;
  }

  next(): Node | null {
    const node = this.#take();
    return node === null
      ? null
      : (versionAt(this.#history, node, this.#revision) ?? new ValueNode(node.key));
  }

  #take(): Node | null {
    const present = this.#nextPresent;
    const removed = this.#nextRemoved;
    if (present !== null && present.key === removed?.key) {
      this.#nextPresent = this.#present?.next() ?? null;
    } else if (
      removed === null ||
      (present !== null && present.key < removed.key !== this.#isDescending)
    ) {
      this.#nextPresent = this.#present?.next() ?? null;
      return present;
    }
    this.#nextRemoved = this.#removed?.next() ?? null;
    return removed;
  }
}

function versionAt(history: History, node: Node, revision: number): Node | null {
  return node.isInTree && node.modRevision <= revision ? node : history.versionAt(node, revision);
}
