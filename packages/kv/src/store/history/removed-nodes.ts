import type { ByteKey } from "../byte-key.ts";
import { ChildList, type ChildWalk } from "../child-list.ts";
import type { KeyRules } from "../key-rules.ts";
import type { Node } from "../node.ts";

/**
 * The keys that live on in the history alone, in order, by the directory that they were in. They stand apart from those that
 * are there, so that reading these never passes over them.
 */
export class RemovedNodes {
  readonly #rules: KeyRules;
  readonly #lists = new Map<ByteKey, ChildList<Node>>();

  constructor(rules: KeyRules) {
    this.#rules = rules;
  }

  /** The node that had this key last; null when the history knows of none. */
  find(key: ByteKey): Node | null {
    return this.#lists.size === 0
      ? null
      : (this.#lists.get(this.#rules.parentOf(key))?.find(key) ?? null);
  }

  /** `node` was removed, and the history keeps that; no other one with its key is here. */
  add(node: Node): void {
    const parent = this.#rules.parentOf(node.key);
    let list = this.#lists.get(parent);
    if (list === undefined) {
      list = new ChildList<Node>();
      this.#lists.set(parent, list);
    }
    list.insert(node);
  }

  /** The key of `node`, which is here, is there again or forgotten. */
  remove(node: Node): void {
    const parent = this.#rules.parentOf(node.key);
    const list = this.#lists.get(parent);
    list?.remove(node);
    if (list?.count === 0) {
      this.#lists.delete(parent);
    }
  }

  /** Those of one directory, or those behind `after`; null when there are none. */
  walk(directory: ByteKey, after: ByteKey | null): ChildWalk<Node> | null {
    return this.#lists.get(directory)?.walk(after) ?? null;
  }
}
