export interface SnapshotPolicyOptions {
  readonly snapshotEveryMs: number;
  readonly snapshotEveryBytes: number;
  readonly snapshotEveryEntries: number;
}

/** Decides when a snapshot is due, by the time, entries or log bytes since the last one. */
export class SnapshotPolicy {
  readonly #options: SnapshotPolicyOptions;
  #lastIndex: number;
  #lastBytes: number;
  #lastMs: number;

  constructor(options: SnapshotPolicyOptions, lastIndex: number, nowMs: number) {
    this.#options = options;
    this.#lastIndex = lastIndex;
    this.#lastBytes = 0;
    this.#lastMs = nowMs;
  }

  /** `bytes` is the total applied since the process started. A snapshot is also due if the last one is before `leastIndex`. */
  isDue(index: number, bytes: number, nowMs: number, leastIndex: number = 0): boolean {
    const { snapshotEveryBytes, snapshotEveryEntries, snapshotEveryMs } = this.#options;
    const entries = index - this.#lastIndex;
    return (
      entries > 0 &&
      (entries >= snapshotEveryEntries ||
        this.#lastIndex < leastIndex ||
        bytes - this.#lastBytes >= snapshotEveryBytes ||
        nowMs - this.#lastMs >= snapshotEveryMs)
    );
  }

  /** Records that a snapshot at `index` was started or received. */
  taken(index: number, bytes: number, nowMs: number): void {
    this.#lastIndex = index;
    this.#lastBytes = bytes;
    this.#lastMs = nowMs;
  }
}
