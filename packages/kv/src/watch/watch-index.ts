// Hot path: `collect`, per changed key. Bench: bench/watch.bench.ts. No closures, no promises.
import type { ByteKey } from "../store/byte-key.ts";

/** An array is smaller, but removing from a long one is slow. */
type Subscribers<T> = T[] | Set<T>;
const MAX_ARRAY_LENGTH = 64;

/**
 * A radix tree node, labeled with the characters that all keys below it share. Fields are null
 * instead of empty, because most branches are the end of a single key.
 */
class Branch<T> {
  label: string;
  /** Subscribers to the key that ends here. */
  atKey: Subscribers<T> | null = null;
  /** Subscribers to the prefix that ends here. */
  atPrefix: Subscribers<T> | null = null;
  /** Sorted by the first character of their labels, which is unique. */
  children: Branch<T>[] | null = null;

  constructor(label: string) {
    this.label = label;
  }

  get isNeeded(): boolean {
    return this.atKey !== null || this.atPrefix !== null;
  }
}

/**
 * A radix tree of watched keys and prefixes. The cost of a lookup depends on the key and its
 * subscribers, not on the total number of watches.
 */
export class WatchIndex<T> {
  readonly #root = new Branch<T>("");

  get isEmpty(): boolean {
    return this.#root.children === null && !this.#root.isNeeded;
  }

  /** Appends the key's subscribers to `found`, once per matching subscription. */
  collect(key: ByteKey, found: T[]): void {
    let branch = this.#root;
    let at = 0;
    for (;;) {
      if (branch.atPrefix !== null) {
        append(branch.atPrefix, found);
      }
      if (at === key.length) {
        if (branch.atKey !== null) {
          append(branch.atKey, found);
        }
        return;
      }
      const child = childAt(branch, key.charCodeAt(at));
      if (child === null || !key.startsWith(child.label, at)) {
        return;
      }
      at += child.label.length;
      branch = child;
    }
  }

  /** Appends all subscribers to `found`. */
  collectAll(found: T[]): void {
    const left = [this.#root];
    for (let branch = left.pop(); branch !== undefined; branch = left.pop()) {
      append(branch.atPrefix ?? [], found);
      append(branch.atKey ?? [], found);
      left.push(...(branch.children ?? []));
    }
  }

  /** Returns whether this is the first subscriber to the key or prefix. It must not be one already. */
  add(text: string, isPrefix: boolean, value: T): boolean {
    const branch = this.#make(text);
    const values = isPrefix ? branch.atPrefix : branch.atKey;
    let all: Subscribers<T> = values ?? [];
    if (Array.isArray(all) && all.length < MAX_ARRAY_LENGTH) {
      // Unlike `push`, this leaves no spare capacity.
      all = all.concat([value]);
    } else {
      all = (Array.isArray(all) ? new Set(all) : all).add(value);
    }
    if (isPrefix) {
      branch.atPrefix = all;
    } else {
      branch.atKey = all;
    }
    return values === null;
  }

  /** Undoes one `add`. Returns whether that removed the last subscriber. */
  remove(text: string, isPrefix: boolean, value: T): boolean {
    const path = this.#pathTo(text);
    const branch = path.at(-1);
    const values = (isPrefix ? branch?.atPrefix : branch?.atKey) ?? [];
    if (branch === undefined || !removeSubscriber(values, value)) {
      return false;
    }
    if (isPrefix) {
      branch.atPrefix = null;
    } else {
      branch.atKey = null;
    }
    prune(path);
    return true;
  }

  /** Returns the branch at which `text` ends, creating it if needed. */
  #make(text: string): Branch<T> {
    let branch = this.#root;
    let at = 0;
    while (at < text.length) {
      const child = childAt(branch, text.charCodeAt(at));
      if (child === null) {
        const made = new Branch<T>(text.slice(at));
        insert(branch, made);
        return made;
      }
      const common = commonLength(child.label, text, at);
      if (common < child.label.length) {
        split(child, common);
      }
      at += common;
      branch = child;
    }
    return branch;
  }

  /** Returns the branches from the root to the one at which `text` ends, or an empty array. */
  #pathTo(text: string): Branch<T>[] {
    const path = [this.#root];
    let at = 0;
    while (at < text.length) {
      const child = childAt(path.at(-1) as Branch<T>, text.charCodeAt(at));
      if (child === null || !text.startsWith(child.label, at)) {
        return [];
      }
      at += child.label.length;
      path.push(child);
    }
    return path;
  }
}

/** Removes `value`, and returns whether it was the only subscriber. */
function removeSubscriber<T>(values: Subscribers<T>, value: T): boolean {
  if (!Array.isArray(values)) {
    return values.delete(value) && values.size === 0;
  }
  const at = values.indexOf(value);
  if (at >= 0) {
    values[at] = values.at(-1) as T;
    values.pop();
  }
  return at >= 0 && values.length === 0;
}

function append<T>(values: Subscribers<T>, found: T[]): void {
  for (const value of values) {
    found.push(value);
  }
}

/** Returns the index or insertion point of the child whose label starts with `first`. */
function positionOf<T>(children: readonly Branch<T>[], first: number): number {
  let low = 0;
  let high = children.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((children[middle] as Branch<T>).label.charCodeAt(0) < first) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

function childAt<T>({ children }: Branch<T>, first: number): Branch<T> | null {
  const child = children?.[positionOf(children, first)];
  return child !== undefined && child.label.charCodeAt(0) === first ? child : null;
}

function insert<T>(branch: Branch<T>, child: Branch<T>): void {
  branch.children ??= [];
  branch.children.splice(positionOf(branch.children, child.label.charCodeAt(0)), 0, child);
}

function commonLength(label: string, text: string, at: number): number {
  let length = 1;
  while (length < label.length && label.charCodeAt(length) === text.charCodeAt(at + length)) {
    length++;
  }
  return length;
}

/** Keeps the first `length` characters of the label and moves everything else to a new child. */
function split<T>(branch: Branch<T>, length: number): void {
  const rest = new Branch<T>(branch.label.slice(length));
  rest.atKey = branch.atKey;
  rest.atPrefix = branch.atPrefix;
  rest.children = branch.children;
  branch.label = branch.label.slice(0, length);
  branch.atKey = null;
  branch.atPrefix = null;
  branch.children = [rest];
}

/** Removes or merges unused branches at the end of the path. */
function prune<T>(path: Branch<T>[]): void {
  const branch = path.pop() as Branch<T>;
  const parent = path.at(-1);
  if (parent === undefined || branch.isNeeded) {
    return;
  }
  if (branch.children === null) {
    const children = parent.children as Branch<T>[];
    children.splice(children.indexOf(branch), 1);
    if (children.length === 0) {
      parent.children = null;
    }
    prune(path);
  } else if (branch.children.length === 1) {
    const [child] = branch.children as [Branch<T>];
    branch.label += child.label;
    branch.atKey = child.atKey;
    branch.atPrefix = child.atPrefix;
    branch.children = child.children;
  }
}
