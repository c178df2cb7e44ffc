// Hot path with quotas: `plan`, per value that is written. No closures, no promises.
import type { ChangeCursor } from "../store/history/change-cursor.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { DirectoryNode, ValueNode } from "../store/node.ts";
import { RECORD_HEAD_BYTES } from "../store/record.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import type { Tree } from "../store/tree.ts";
import { TreeWalk } from "../store/tree-walk.ts";
import type { KvQuota } from "./quota.ts";
import { isBelow, SLASH, toByteKey, type ByteKey } from "../store/byte-key.ts";

/** What is below the directory of a quota. */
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
    // Where keys are any text, they may begin with a slash.
    const path = key.charCodeAt(0) === SLASH ? (key.slice(1) as ByteKey) : key;
    return isBelow(path, this.directory);
  }

  /** Why there is no room, for people. */
  describe(): string {
    const { prefix, maxKeys, maxBytes } = this.quota;
    const has = `${this.keys} keys with ${this.bytes} bytes`;
    const limits = [
      ...(maxKeys === null ? [] : [`${maxKeys} keys`]),
      ...(maxBytes === null ? [] : [`${maxBytes} bytes`]),
    ];
    return `${prefix === "" ? "the tree" : prefix} has ${has}, and may have ${limits.join(" with ")}`;
  }

  /** Whether what is planned may come. A write that makes nothing larger always may. */
  get hasRoom(): boolean {
    const { plannedKeys, plannedBytes } = this;
    const { maxKeys, maxBytes } = this.quota;
    return (
      (plannedKeys <= 0 || maxKeys === null || this.keys + plannedKeys <= maxKeys) &&
      (plannedBytes <= 0 || maxBytes === null || this.bytes + plannedBytes <= maxBytes)
    );
  }
}

/** Time for counting until something else has its turn. */
const TURN_MS = 2;
const LOOKS_AT_ONCE = 200;

/**
 * Knows what is below the directories that have a quota. It counts once, in pieces, and then follows the changes. Until it has
 * counted, everything fits.
 */
export class QuotaManager {
  readonly #tree: Tree;
  #quotas: readonly KvQuota[] = [];
  #usages: readonly QuotaUsage[] = [];
  readonly #planned = new Map<ByteKey, number>();
  /** Null while it counts. */
  #cursor: ChangeCursor | null = null;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** By which the keys of a write are read. */
  get rules(): KeyRules {
    return this.#tree.rules;
  }

  /** Begins to plan a write. False while nothing is known yet: everything fits then. */
  begin(quotas: readonly KvQuota[]): boolean {
    if (quotas !== this.#quotas) {
      this.#quotas = quotas;
      this.#countAnew();
    }
    this.#planned.clear();
    for (const usage of this.#usages) {
      usage.plannedKeys = 0;
      usage.plannedBytes = 0;
    }
    return this.#follow();
  }

  /** The write stores so many bytes at `key`, or, unless that `isSure`, perhaps leaves it as it is. */
  plan(key: ByteKey, bytes: number, isSure: boolean = true): void {
    const node = this.#tree.find(key);
    const planned = this.#planned.get(key);
    const before = planned ?? (node instanceof ValueNode ? node.valueLength : -1);
    // Of a key that a transaction stores one way or the other, the larger value counts.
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

  /** The first quota that the planned write would exceed; null when there is room. */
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
      this.#countAnew();
      return false;
    }
    return true;
  }

  /** Adds or takes away a value with this record; one that ends at 0 is not there. */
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

  #countAnew(): void {
    this.#cursor = null;
    this.#usages = this.#quotas.map((quota) => new QuotaUsage(quota));
    const { history, revision } = this.#tree;
    const cursor = history.from(revision + 1);
    if (cursor !== null) {
      this.#count(this.#tree.pin(), cursor, this.#usages, 0, null);
    }
  }

  /** Goes on with the usage at `at`, behind the key `after`. What is small is counted at once. */
  #count(
    pinned: PinnedTree,
    cursor: ChangeCursor,
    usages: readonly QuotaUsage[],
    at: number,
    after: ByteKey | null,
  ): void {
    if (usages !== this.#usages || pinned.isReplaced) {
      // Other quotas count by now, or it begins anew with the next write.
      pinned.close();
      this.#quotas = usages === this.#usages ? [] : this.#quotas;
      return;
    }
    const untilMs = performance.now() + TURN_MS;
    let last = after;
    for (let next = at; next < usages.length; next++) {
      last = countSome(pinned, usages[next] as QuotaUsage, last, untilMs);
      if (last !== null) {
        setImmediate(() => this.#count(pinned, cursor, usages, next, last)).unref();
        return;
      }
    }
    this.#cursor = cursor;
    // What was written meanwhile is kept for as long as the tree is pinned.
    this.#follow();
    pinned.close();
  }
}

/** Returns where to go on; null at the end. */
function countSome(
  pinned: PinnedTree,
  usage: QuotaUsage,
  after: ByteKey | null,
  untilMs: number,
): ByteKey | null {
  const directory = pinned.find(usage.directory);
  if (!(directory instanceof DirectoryNode)) {
    return null;
  }
  const walk = new TreeWalk(pinned, directory, after, true);
  for (let looks = 1; ; looks++) {
    const node = walk.next();
    if (node === null) {
      return null;
    }
    if (node instanceof ValueNode) {
      usage.keys++;
      usage.bytes += node.key.length + node.valueLength;
    }
    if (looks % LOOKS_AT_ONCE === 0 && performance.now() > untilMs) {
      return node.key;
    }
  }
}
