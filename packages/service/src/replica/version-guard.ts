// Hot path: per write. Bench: apps/bench service.
import type { Progress } from "./progress.ts";

/** A member announces it if it has this guard, which 0.6.0 lacks. */
export const VERIFIES_ROWS = "verifies rows";
/** How often a blocked replica tries its batch again. */
const RETRY_MS = 50;

/** An entry for which this replica cannot show that it computes the leader's rows. */
export interface Blocked {
  readonly index: number;
  readonly term: number;
  /** The version of SQLite that has prepared the entry. 0.6.0 records none. */
  readonly version: string | undefined;
  wantsSnapshot: boolean;
}

/**
 * Versions of SQLite differ in some results, such as the text of a real number. This keeps a replica from storing what it has not
 * verified. `VersionMonitor` finds the way past a blocked entry.
 */
export class VersionGuard {
  /** The version of SQLite in this process. */
  readonly version: string;
  /** Whether a member runs another version, as this node has found while it leads. Null until then. */
  isMixed: boolean | null = null;
  /** The last applied effects have a checksum of their rows. */
  hasSeenChecksum = false;
  /** A voter with another version would apply this node's entries without verifying them, so it should lead instead. */
  holdsWrites = false;
  onBlocked = (): void => {};
  readonly #progress: Progress;
  readonly #trustedTerms = new Set<number>();
  #blocked: Blocked | null = null;
  /** The current batch lacks an entry, so it must be rolled back. */
  #hasSkipped = false;

  constructor(version: string, progress: Progress) {
    this.version = version;
    this.#progress = progress;
  }

  /** Whether this node's entries get a checksum. A new leader continues as its predecessor did, until it has asked the members. */
  get needsChecksums(): boolean {
    return this.isMixed ?? this.hasSeenChecksum;
  }

  /** Null again after `trust`, or after a snapshot that covers the entry. */
  get blocked(): Blocked | null {
    if (this.#blocked !== null && this.#progress.index >= this.#blocked.index) {
      this.#blocked = null;
    }
    return this.#blocked;
  }

  /** Whether the next entry belongs to a batch that will be rolled back. */
  skips(): boolean {
    return (this.#hasSkipped ||= this.blocked !== null);
  }

  mustVerify(version: string | undefined, term: number): boolean {
    return version !== this.version && !this.#trustedTerms.has(term);
  }

  block(index: number, term: number, version: string | undefined): void {
    this.#blocked = { index, term, version, wantsSnapshot: false };
    this.#hasSkipped = true;
    this.onBlocked();
  }

  /** Applies the entries of this term without verifying them. */
  trust(term: number): void {
    this.#trustedTerms.add(term);
    this.#blocked = null;
  }

  /** See `AsyncStateMachine.postponeBatchMs`. */
  postponeBatchMs(): number {
    const ms = this.#hasSkipped ? RETRY_MS : 0;
    this.#hasSkipped = false;
    return ms;
  }
}
