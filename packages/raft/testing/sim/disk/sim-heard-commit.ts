import type { HeardCommit } from "../../../src/core/log/log-state.ts";

const NOTHING: HeardCommit = Object.freeze({ index: 0, term: 0 });

/**
 * Simulates the file in which a node stores the highest commit index received from a leader. The
 * file is overwritten periodically and never synced. A process exit keeps the latest value, and a
 * power failure reverts to the previous write.
 */
export class SimHeardCommit {
  readonly #intervalMs: number;
  #latest = NOTHING;
  #written = NOTHING;
  #synced = NOTHING;
  #writtenMs = -Infinity;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** The value that a new process reads. */
  get latest(): HeardCommit {
    return this.#latest;
  }

  /** The value that would survive a power failure now. */
  get synced(): HeardCommit {
    return this.#synced;
  }

  keep(heard: HeardCommit, nowMs: number): void {
    this.#latest = heard;
    if (nowMs < this.#writtenMs + this.#intervalMs) {
      return;
    }
    this.#synced = this.#written;
    if (heard.index > this.#written.index) {
      this.#writtenMs = nowMs;
      this.#written = heard;
    }
  }

  crash(): void {
    this.putBack(this.#synced);
  }

  /** Replaces the value with an old copy, or with nothing. */
  putBack(heard: HeardCommit = NOTHING): void {
    this.#latest = heard;
    this.#written = heard;
    this.#synced = heard;
    this.#writtenMs = -Infinity;
  }
}
