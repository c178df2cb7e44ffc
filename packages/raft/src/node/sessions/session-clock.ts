// Hot path: per applied entry with a new timestamp. Bench: dt bench groups.

/** The log's clock, by which sessions expire: part of the replicated state. It never goes back. */
export class SessionClock {
  /** At level 0 the latest timestamp seen, from level 1 on the sum of the steps between timestamps, each counted up to a limit. */
  logMs = 0;
  /** The latest timestamp seen; -1 at level 0. */
  stampMs = -1;
  readonly #maxStepMs: number;

  constructor(maxStepMs: number) {
    this.#maxStepMs = maxStepMs;
  }

  /** The group works at level 1 from an entry with this timestamp on. */
  countSteps(timestampMs: number): void {
    this.stampMs = Math.max(this.stampMs, timestampMs);
  }

  /** An entry has this timestamp. */
  passTo(timestampMs: number): void {
    if (this.stampMs < 0) {
      this.logMs = Math.max(this.logMs, timestampMs);
    } else if (timestampMs > this.stampMs) {
      this.logMs += Math.min(timestampMs - this.stampMs, this.#maxStepMs);
      this.stampMs = timestampMs;
    }
  }

  set({ logMs, stampMs }: Pick<SessionClock, "logMs" | "stampMs">): void {
    this.logMs = logMs;
    this.stampMs = stampMs;
  }
}
