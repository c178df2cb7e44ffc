import type { Node } from "./node.ts";

/** The lease ID that means "no lease". */
export const NO_LEASE = 0n;

/** The minimum TTL. With less, one slow network round trip could expire a lease. */
export const MIN_TTL_MS = 1000;
/** A year of 366 days. */
export const MAX_TTL_MS: number = 366 * 24 * 3_600_000;

/** A flat store has etcd's limit of about 285 years, from LONG_LEASE_LEVEL on. */
export function maxTtlMsOf({ hasDirectories }: { readonly hasDirectories: boolean }): number {
  return hasDirectories ? MAX_TTL_MS : 9e12;
}

/** A lease. Its keys are deleted together when it ends. */
export class Lease {
  readonly id: bigint;
  /** The minimum lifetime after a renewal. */
  readonly ttlMs: number;
  /**
   * Increases with every entry for this lease and is unique across leases. An expiration names the
   * generation that the leader saw.
   */
  generation: number;
  /** The remaining time at the last checkpoint in the log. A new leader starts from it. */
  remainingMs: number;
  /**
   * False for a lease of an earlier history. Its holder may count on keys that were lost, such as a lock, and only a failed
   * renewal tells it. The lease still lasts for its remaining time.
   */
  isRenewable = true;
  /** The attached nodes. */
  readonly nodes: Set<Node> = new Set();
  /** The expiry time by the local clock, valid on the leader. Only LeaseManager uses it. */
  deadlineMs = 0;
  /** The leader has proposed the expiration. Only LeaseManager uses it. */
  isEnding = false;
  /** The leader has proposed a checkpoint of the remaining time. */
  isNoting = false;

  constructor(id: bigint, ttlMs: number, generation: number, remainingMs: number = ttlMs) {
    this.id = id;
    this.ttlMs = ttlMs;
    this.generation = generation;
    this.remainingMs = remainingMs;
  }
}

/** The leases of a store, by id. */
export class Leases {
  /** Called when the store gets its first lease. */
  onFirst: () => void = () => {};
  /** The last generation assigned to a lease. */
  generation = 0;
  #leases = new Map<bigint, Lease>();

  get size(): number {
    return this.#leases.size;
  }

  find(id: bigint): Lease | null {
    return this.#leases.get(id) ?? null;
  }

  add(lease: Lease): void {
    this.#leases.set(lease.id, lease);
    if (this.#leases.size === 1) {
      this.onFirst();
    }
  }

  remove(lease: Lease): void {
    this.#leases.delete(lease.id);
  }

  all(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** Takes the contents of `other`, which must not be used afterwards. */
  takeOver(other: Leases): void {
    this.generation = other.generation;
    this.#leases = other.#leases;
    if (this.#leases.size > 0) {
      this.onFirst();
    }
  }
}
