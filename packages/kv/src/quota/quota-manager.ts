// Hot path with quotas: `plan`, per value that is written. No closures, no promises.
import { Lane, scheduler } from "@dt/rpc/internal";
import type { ChangeCursor } from "../store/history/change-cursor.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { DirectoryNode, ValueNode } from "../store/node.ts";
import { RECORD_HEAD_BYTES } from "../store/record.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import type { Tree } from "../store/tree.ts";
import { TreeWalk } from "../store/tree-walk.ts";
import type { KvQuota } from "./quota.ts";
import { isBelow, SLASH, toByteKey, type ByteKey } from "../store/byte-key.ts";

/** The usage below the directory of one quota. */
class QuotaUsage {
  readonly quota: KvQuota;
  readonly directory: ByteKey;
  keys = 0;
  bytes = 0;
  plannedKeys = 0;
  plannedBytes = 0;

  constructor(quota: KvQuota) {
    this.quota = quota;
    this.directory = toByteKey(quota.prefix);
  }

  covers(key: ByteKey): boolean {
    // Keys in a flat store may start with a slash.
    const path = key.charCodeAt(0) === SLASH ? (key.slice(1) as ByteKey) : key;
    return isBelow(path, this.directory);
  }

  /** Describes the usage and the limits for an error message. */
  describe(): string {
    const { prefix, maxKeys, maxBytes } = this.quota;
    const has = `${this.keys} keys with ${this.bytes} bytes`;
    const limits = [
      ...(maxKeys === null ? [] : [`${maxKeys} keys`]),
      ...(maxBytes === null ? [] : [`${maxBytes} bytes`]),
    ];
    return `quota exceeded: ${prefix === "" ? "the tree" : prefix} has ${has}, and the limit is ${limits.join(" and ")}`;
  }

  /** Whether the planned write fits. A write that does not increase the usage always fits. */
  get hasRoom(): boolean {
    const { plannedKeys, plannedBytes } = this;
    const { maxKeys, maxBytes } = this.quota;
    return (
      (plannedKeys <= 0 || maxKeys === null || this.keys + plannedKeys <= maxKeys) &&
      (plannedBytes <= 0 || maxBytes === null || this.bytes + plannedBytes <= maxBytes)
    );
  }
}

const NODES_PER_TIME_CHECK = 4096;
const counting = new Lane("long");

/**
 * Tracks the usage of directories that have a quota. It counts once, in time slices, and then
 * follows the history. All writes are allowed until the count is complete.
 */
export class QuotaManager {
  readonly #tree: Tree;
  #quotas: readonly KvQuota[] = [];
  #usages: readonly QuotaUsage[] = [];
  readonly #planned = new Map<ByteKey, number>();
  /** Null while counting. */
  #cursor: ChangeCursor | null = null;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** The rules for parsing the keys of a write. */
  get rules(): KeyRules {
    return this.#tree.rules;
  }

  /** Starts planning a write. Returns false while the usage is unknown, in which case the write is allowed. */
  begin(quotas: readonly KvQuota[]): boolean {
    if (quotas !== this.#quotas) {
      this.#quotas = quotas;
      this.#recount();
    }
    this.#planned.clear();
    for (const usage of this.#usages) {
      usage.plannedKeys = 0;
      usage.plannedBytes = 0;
    }
    return this.#follow();
  }

  /** Plans to store `bytes` at `key`. If `isSure` is false, the write may leave the key unchanged. */
  plan(key: ByteKey, bytes: number, isSure: boolean = true): void {
    const node = this.#tree.find(key);
    const planned = this.#planned.get(key);
    const before = planned ?? (node instanceof ValueNode ? node.valueLength : -1);
    // If several branches of a transaction write a key, the largest value counts.
    if (planned !== undefined && planned >= bytes) {
      return;
    }
    this.#planned.set(key, bytes);
    const keys = before < 0 ? 1 : 0;
    const growth = isSure ? bytes - before : Math.max(0, bytes - before);
    const more = before < 0 ? key.length + bytes : growth;
    for (const usage of this.#usages) {
      if (usage.covers(key)) {
        usage.plannedKeys += keys;
        usage.plannedBytes += more;
      }
    }
  }

  /** The first quota that the planned write would exceed, or null. */
  get exceeded(): QuotaUsage | null {
    return this.#usages.find((usage) => !usage.hasRoom) ?? null;
  }

  #follow(): boolean {
    const cursor = this.#cursor;
    if (cursor === null) {
      return false;
    }
    while (this.#tree.history.next(cursor)) {
      if (!cursor.isDirectory) {
        this.#add(cursor.key, cursor.afterStart, cursor.afterEnd, 1);
        this.#add(cursor.key, cursor.beforeStart, cursor.beforeEnd, -1);
      }
    }
    if (cursor.isLost) {
      this.#recount();
      return false;
    }
    return true;
  }

  /** Adds or subtracts the value with this record. An `end` of 0 means that there is no value. */
  #add(key: ByteKey, start: number, end: number, sign: 1 | -1): void {
    if (end === 0) {
      return;
    }
    for (const usage of this.#usages) {
      if (usage.covers(key)) {
        usage.keys += sign;
        usage.bytes += sign * (key.length + end - start - RECORD_HEAD_BYTES);
      }
    }
  }

  #recount(): void {
    this.#cursor = null;
    this.#usages = this.#quotas.map((quota) => new QuotaUsage(quota));
    const { history, revision } = this.#tree;
    const cursor = history.from(revision + 1);
    if (cursor !== null) {
      this.#count(this.#tree.pin(), cursor, this.#usages, 0, null);
    }
  }

  /** Continues counting the usage at `at`, after the key `after`. Small directories are counted synchronously. */
  #count(
    pinned: PinnedTree,
    cursor: ChangeCursor,
    usages: readonly QuotaUsage[],
    at: number,
    after: ByteKey | null,
  ): void {
    if (usages !== this.#usages || pinned.isReplaced) {
      // The quotas have changed, or the tree was replaced and the next write restarts the count.
      pinned.close();
      this.#quotas = usages === this.#usages ? [] : this.#quotas;
      return;
    }
    let last = after;
    for (let next = at; next < usages.length; next++) {
      last = countSome(pinned, usages[next] as QuotaUsage, last);
      if (last !== null) {
        counting.defer(() => this.#count(pinned, cursor, usages, next, last));
        return;
      }
    }
    this.#cursor = cursor;
    // The history retains the writes made during the count while the tree is pinned.
    this.#follow();
    pinned.close();
  }
}

/** Returns the key to continue after, or null when the count is complete. */
function countSome(pinned: PinnedTree, usage: QuotaUsage, after: ByteKey | null): ByteKey | null {
  const directory = pinned.find(usage.directory);
  if (!(directory instanceof DirectoryNode)) {
    return null;
  }
  const walk = new TreeWalk(pinned, directory, after, true);
  for (let visited = 1; ; visited++) {
    const node = walk.next();
    if (node === null) {
      return null;
    }
    if (node instanceof ValueNode) {
      usage.keys++;
      usage.bytes += node.key.length + node.valueLength;
    }
    if (visited % NODES_PER_TIME_CHECK === 0 && !scheduler.hasTime()) {
      return node.key;
    }
  }
}
