import type { ByteKey } from "../byte-key.ts";
import { ChildList } from "../child-list.ts";
import type { KeyRules } from "../key-rules.ts";
import type { Node } from "../node.ts";

/**
 * Deleted keys that only the history retains, sorted and grouped by parent directory. They are
 * separate from live keys, so reads of the current state never have to skip them.
 */
export class RemovedNodes {
  readonly #rules: KeyRules;
  readonly #lists = new Map<ByteKey, ChildList<Node>>();

  constructor(rules: KeyRules) {
    this.#rules = rules;
  }

  /** Returns the last node that had this key, or null if the history has none. */
  find(key: ByteKey): Node | null {
    return this.#lists.size === 0
      ? null
      : (this.#lists.get(this.#rules.parentOf(key))?.find(key) ?? null);
  }

  /** Adds a removed node. No other node with its key may be present. */
  add(node: Node): void {
    const parent = this.#rules.parentOf(node.key);
    let list = this.#lists.get(parent);
    if (list === undefined) {
      list = new ChildList<Node>();
      this.#lists.set(parent, list);
    }
    list.insert(node);
  }

  /** Removes a node whose key was recreated or discarded from the history. */
  remove(node: Node): void {
    const parent = this.#rules.parentOf(node.key);
    const list = this.#lists.get(parent);
    list?.remove(node);
    if (list?.count === 0) {
      this.#lists.delete(parent);
    }
  }

  /** Returns the removed nodes of a directory, or null if it has none. */
  childrenOf(directory: ByteKey): ChildList<Node> | null {
    return this.#lists.get(directory) ?? null;
  }
}
