import { getHeapStatistics } from "node:v8";
import { memoryBudget, Reservation } from "@dt/rpc/internal";
import { memoryLimitBytes } from "@dt/rpc/memory-limit/internal";
import { checker } from "../../errors.ts";
import { hasDefaultLimits } from "../../store/history/history-limits.ts";
import type { Tree } from "../../store/tree.ts";
import type { GroupHandle } from "../group-handle.ts";

/** The share of the container's or machine's memory that trees may use by default. */
const MEMORY_SHARE = 2 / 5;
/** The share of the JavaScript heap that keys may use. Values are outside the heap. */
const HEAP_SHARE = 2 / 3;
/** Histories are trimmed to this share of their limit, so that trimming is rare. */
const TRIM_SHARE = 7 / 8;

/** The sizes of one tree at its last update, or their sums. */
interface Sizes {
  bytes: number;
  heapBytes: number;
  /** A history with the default limits, which the node may shorten. */
  historyBytes: number;
  /** A history whose limits `keepHistory` has set. Only those limits bound it. */
  keptBytes: number;
  /** Includes discarded changes that readers and snapshots still retain. */
  heldBytes: number;
}

/** The references are weak, because nothing notifies the commands when their group is gone. */
interface Account extends Sizes {
  readonly tree: WeakRef<Tree>;
  group: WeakRef<GroupHandle>;
}

const NOTHING: Readonly<Sizes> = {
  bytes: 0,
  heapBytes: 0,
  historyBytes: 0,
  keptBytes: 0,
  heldBytes: 0,
};

/** The memory of all trees that this process serves, as leader or as follower. */
export class TreeMemory {
  #limitBytes: number = Math.floor(memoryLimitBytes() * MEMORY_SHARE);
  readonly #heapLimitBytes: number = getHeapStatistics().heap_size_limit * HEAP_SHARE;
  readonly #total: Sizes = { ...NOTHING };
  readonly #accounts = new Set<Account>();
  readonly #byTree = new WeakMap<Tree, Account>();
  readonly #collected = new FinalizationRegistry<Account>((account) => this.#close(account));
  /** The part of the histories that is charged to the memory budget. */
  readonly #charged = new Reservation("history");
  /** The most that the proposed, unapplied writes can add. @internal */
  proposedBytes = 0;
  /** @internal */
  proposedCount = 0;

  /**
   * The size limit of all trees together. At the limit, writes that add data fail with DT_KV_STORE_FULL.
   * Default: 40% of the container's or machine's memory. Setting anything but a non-negative number throws
   * DT_KV_OPTIONS.
   *
   * A write counts as adding data if it could create a key or enlarge a value, even if it also deletes
   * keys. Leases and their values of up to 4 KiB may add another 4 MiB.
   *
   * Close to the limit, a write can also fail with DT_RAFT_PROPOSALS_FULL while other writes are in flight, or while
   * slow readers retain deleted values; retry it. Those values delay writes of more than 16 KiB first.
   */
  get limitBytes(): number {
    return this.#limitBytes;
  }

  set limitBytes(bytes: number) {
    const isValid = typeof bytes === "number" && bytes >= 0;
    checker.reject(isValid ? [] : [`limitBytes: ${String(bytes)} is not a non-negative number`]);
    this.#limitBytes = bytes;
  }

  /**
   * The approximate memory of the keys, values and leases of all trees, excluding their histories. It
   * counts the keys and values, plus 240 bytes per value, 640 per directory and 400 per lease.
   */
  get usedBytes(): number {
    return this.#total.bytes;
  }

  /** Whether the trees can grow by `bytes`, of which `heapBytes` are on the heap. @internal */
  fits(bytes: number, heapBytes: number): boolean {
    const total = this.#total;
    return (
      total.bytes + bytes <= this.#limitBytes && total.heapBytes + heapBytes <= this.#heapLimitBytes
    );
  }

  /**
   * The history beyond its limit that readers still retain, such as the values of a large delete. It counts against
   * `limitBytes` until it is freed.
   * @internal
   */
  get retainedBytes(): number {
    return Math.max(
      0,
      this.#total.heldBytes - this.#total.keptBytes - memoryBudget.historyLimitBytes,
    );
  }

  /** Counts the tree and its history until its group stops. @internal */
  add(tree: Tree, group: GroupHandle): void {
    const account = this.#byTree.get(tree) ?? {
      ...NOTHING,
      tree: new WeakRef(tree),
      group: new WeakRef(group),
    };
    account.group = new WeakRef(group);
    this.#byTree.set(tree, account);
    this.#accounts.add(account);
    this.#collected.register(tree, account);
    tree.history.onResized = () => {
      if (this.#accounts.has(account)) {
        this.#update(account, tree);
        if (this.#total.historyBytes > memoryBudget.historyLimitBytes) {
          this.#trimHistories();
        }
      }
    };
    tree.history.onResized();
  }

  /** Stops counting the trees of stopped groups, which may not have been garbage collected yet. @internal */
  sweep(): void {
    for (const account of this.#accounts) {
      if ((account.group.deref()?.stopped ?? null) !== null) {
        this.#close(account);
      }
    }
  }

  #close(account: Account): void {
    this.#accounts.delete(account);
    this.#resize(account, NOTHING);
  }

  #update(account: Account, { bytes, heapBytes, history }: Tree): void {
    const keptBytes = hasDefaultLimits(history.limits) ? 0 : history.bytes;
    this.#resize(account, {
      bytes,
      heapBytes,
      historyBytes: history.bytes - keptBytes,
      keptBytes,
      heldBytes: history.heldBytes,
    });
  }

  #resize(account: Account, sizes: Readonly<Sizes>): void {
    const total = this.#total;
    total.bytes += sizes.bytes - account.bytes;
    total.heapBytes += sizes.heapBytes - account.heapBytes;
    total.historyBytes += sizes.historyBytes - account.historyBytes;
    total.keptBytes += sizes.keptBytes - account.keptBytes;
    total.heldBytes += sizes.heldBytes - account.heldBytes;
    account.bytes = sizes.bytes;
    account.heapBytes = sizes.heapBytes;
    account.historyBytes = sizes.historyBytes;
    account.keptBytes = sizes.keptBytes;
    account.heldBytes = sizes.heldBytes;
    this.#charged.resize(Math.min(total.heldBytes, memoryBudget.historyLimitBytes));
  }

  /** Trims the largest histories with default limits to a common size, and leaves smaller ones whole. */
  #trimHistories(): void {
    this.sweep();
    if (this.#total.historyBytes <= memoryBudget.historyLimitBytes) {
      return;
    }
    const accounts = [...this.#accounts].toSorted((a, b) => a.historyBytes - b.historyBytes);
    let leftBytes = memoryBudget.historyLimitBytes * TRIM_SHARE;
    for (const [at, account] of accounts.entries()) {
      const share = leftBytes / (accounts.length - at);
      leftBytes -= Math.min(share, account.historyBytes);
      const tree = account.historyBytes > share ? account.tree.deref() : null;
      if (tree === undefined) {
        this.#close(account);
      } else if (tree !== null) {
        tree.history.trim(share);
        this.#update(account, tree);
      }
    }
  }
}

/** The memory of this process's trees. */
export const treeMemory: TreeMemory = new TreeMemory();
