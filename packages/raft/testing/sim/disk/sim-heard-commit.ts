import type { HeardCommit } from "../../../src/core/log/log-state.ts";

const NOTHING: HeardCommit = Object.freeze({ index: 0, term: 0 });

/**
 * What one node keeps of the commit indexes that leaders told it, as the file of a data directory does: written over now and
 * then, and never synced. A stop of the process keeps it whole; a power cut leaves what was written before the last time.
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

  /** For the process that starts. */
  get latest(): HeardCommit {
    return this.#latest;
  }

  /** What the node knows after a power cut at this instant. */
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

  /** An old copy, or nothing, takes its place. */
  putBack(heard: HeardCommit = NOTHING): void {
    this.#latest = heard;
    this.#written = heard;
    this.#synced = heard;
    this.#writtenMs = -Infinity;
  }
}
