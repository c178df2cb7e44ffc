// Hot path: per applied entry with a new timestamp. Bench: dt bench groups.

/** The monotonic log clock by which sessions expire. It is part of the replicated state. */
export class SessionClock {
  /**
   * At feature level 0, the latest timestamp. From level 1 on, the sum of the steps between timestamps, each capped.
   */
  logMs = 0;
  /** The latest timestamp; -1 at feature level 0. */
  stampMs = -1;
  readonly #maxStepMs: number;

  constructor(maxStepMs: number) {
    this.#maxStepMs = maxStepMs;
  }

  /** Switches to feature level 1 behavior at an entry with this timestamp. */
  countSteps(timestampMs: number): void {
    this.stampMs = Math.max(this.stampMs, timestampMs);
  }

  /** Advances the clock to an entry's timestamp. */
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
