/** Reads on a follower or observer that wait for the leader's read index, oldest first. */
export class ForwardedReads {
  /** The increasing request numbers sent to the leader. */
  readonly numbers: number[] = [];
  /** The host's tokens; 0 = an internal request that only measures staleness. */
  readonly tokens: number[] = [];
  /** The start time of each read. */
  readonly sinceMs: number[] = [];
  /** When the newest request was last sent. */
  sentMs = 0;
  #newestNumber = 0;

  get count(): number {
    return this.tokens.length;
  }

  /** The number of the newest pending request; 0 = none. */
  get newestNumber(): number {
    return this.numbers.at(-1) ?? 0;
  }

  add(token: number, nowMs: number): void {
    this.#newestNumber = Math.max(this.#newestNumber + 1, token);
    this.numbers.push(this.#newestNumber);
    this.tokens.push(token);
    this.sinceMs.push(nowMs);
    this.sentMs = nowMs;
  }

  /** Removes the oldest `count` reads and returns their tokens. */
  take(count: number): number[] {
    this.sinceMs.splice(0, count);
    this.numbers.splice(0, count);
    return this.tokens.splice(0, count);
  }

  clone(): ForwardedReads {
    const copy = new ForwardedReads();
    copy.#newestNumber = this.#newestNumber;
    copy.numbers.push(...this.numbers);
    copy.tokens.push(...this.tokens);
    copy.sinceMs.push(...this.sinceMs);
    copy.sentMs = this.sentMs;
    return copy;
  }
}
