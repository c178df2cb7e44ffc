/** One owner's usage of a session table. */
export interface OwnerShare {
  readonly owner: bigint;
  sessions: number;
  /** Total size of the stored results. */
  resultBytes: number;
}

/**
 * Tracks each owner's usage of a shared session table. When the table is full, the largest owner is
 * evicted first, so an owner is never displaced by one that uses more.
 */
export class OwnerShares {
  readonly #shares = new Map<bigint, OwnerShare>();

  /** Counts a new session and returns its owner's share. `close` reverses this. */
  open(owner: bigint): OwnerShare {
    let share = this.#shares.get(owner);
    if (share === undefined) {
      share = { owner, sessions: 0, resultBytes: 0 };
      this.#shares.set(owner, share);
    }
    share.sessions++;
    return share;
  }

  close(share: OwnerShare): void {
    share.sessions--;
    if (share.sessions === 0) {
      this.#shares.delete(share.owner);
    }
  }

  get mostSessions(): number {
    let most = 0;
    for (const { sessions } of this.#shares.values()) {
      most = Math.max(most, sessions);
    }
    return most;
  }

  get mostResultBytes(): number {
    let most = 0;
    for (const { resultBytes } of this.#shares.values()) {
      most = Math.max(most, resultBytes);
    }
    return most;
  }

  /** Replaces this state with that of `other`. */
  takeOver(other: OwnerShares): void {
    this.#shares.clear();
    for (const [owner, share] of other.#shares) {
      this.#shares.set(owner, share);
    }
  }
}
