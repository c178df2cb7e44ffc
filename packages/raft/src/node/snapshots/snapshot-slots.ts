/** Limits a host's concurrent snapshot sends and receives across all groups. */
export class SnapshotSlots {
  readonly #maxReceives: number;
  #freeSends: number;
  #receives = 0;
  readonly #waiting: (() => void)[] = [];
  /** The peak number of concurrent sends. */
  maxSendsSeen = 0;
  readonly #maxSends: number;

  constructor(maxSends: number = 2, maxReceives: number = 2) {
    this.#maxSends = maxSends;
    this.#freeSends = maxSends;
    this.#maxReceives = maxReceives;
  }

  /** Calls `begin` when a send slot is free, possibly synchronously. Requests are granted in order. */
  requestSend(begin: () => void): void {
    this.#waiting.push(begin);
    this.#grant();
  }

  /** Cancels a waiting request. Returns false if it was already granted. */
  cancelSend(begin: () => void): boolean {
    const at = this.#waiting.indexOf(begin);
    if (at >= 0) {
      this.#waiting.splice(at, 1);
    }
    return at >= 0;
  }

  releaseSend(): void {
    this.#freeSends++;
    this.#grant();
  }

  /** Acquires a receive slot. Returns false if none is free. */
  takeReceive(): boolean {
    if (this.#receives >= this.#maxReceives) {
      return false;
    }
    this.#receives++;
    return true;
  }

  releaseReceive(): void {
    this.#receives--;
  }

  #grant(): void {
    while (this.#freeSends > 0) {
      const begin = this.#waiting.shift();
      if (begin === undefined) {
        return;
      }
      this.#freeSends--;
      this.maxSendsSeen = Math.max(this.maxSendsSeen, this.#maxSends - this.#freeSends);
      begin();
    }
  }
}
