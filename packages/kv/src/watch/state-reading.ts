import { WatchScope } from "../command/watch/watch-request.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { DirectoryNode, type Node } from "../store/node.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import type { NodeWalk } from "../store/tree-reader.ts";
import { TreeWalk } from "../store/tree-walk.ts";
import type { Tree } from "../store/tree.ts";
import type { MessageWriter } from "./message-writer.ts";
import type { Watch } from "./watch.ts";

/** Reads the initial state of a watch while the tree keeps changing. Must be closed. */
export class StateReading {
  readonly watch: Watch;
  readonly #tree: PinnedTree;
  #first: Node | null;
  readonly #rest: NodeWalk | null;
  readonly #rules: KeyRules;

  constructor(watch: Watch, tree: Tree) {
    this.watch = watch;
    this.#tree = tree.pin();
    this.#rules = tree.rules;
    const node = this.#tree.find(watch.key);
    this.#first = node?.key === "" ? null : node;
    this.#rest = this.#walk(node);
  }

  get revision(): number {
    return this.#tree.revision;
  }

  /** Adds nodes until the message has `maxBytes` or `maxNodes` were examined. Returns whether more remain. */
  write(message: MessageWriter, maxBytes: number, maxNodes: number): boolean {
    for (let seen = 0; seen < maxNodes && message.bytes < maxBytes; seen++) {
      const node = this.#next();
      if (node === null) {
        return false;
      }
      if (node.isInTree) {
        message.state(this.watch.id, node);
      }
    }
    return true;
  }

  close(): void {
    this.#tree.close();
  }

  #next(): Node | null {
    const node = this.#first ?? this.#rest?.next() ?? null;
    this.#first = null;
    // Keys with the same prefix are contiguous.
    const isWatched =
      this.watch.scope !== WatchScope.prefix || node?.key.startsWith(this.watch.key);
    return isWatched === true ? node : null;
  }

  /** Returns a walk over the watched nodes other than the key itself. */
  #walk(node: Node | null): NodeWalk | null {
    const { key, scope } = this.watch;
    const directory =
      scope === WatchScope.prefix ? this.#tree.find(this.#rules.parentOf(key)) : node;
    if (scope === WatchScope.key || !(directory instanceof DirectoryNode)) {
      return null;
    }
    const walk = new TreeWalk(this.#tree, directory, key === directory.key ? null : key, true);
    // `step` also returns absent keys, which bounds the work per call.
    return { next: () => walk.step() };
  }
}
