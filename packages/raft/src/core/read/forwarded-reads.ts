/** Reads of a follower or observer that wait for its leader's word, oldest first. */
export class ForwardedReads {
  /** What each is called between this node and its leader; ascends. */
  readonly numbers: number[] = [];
  /** What the host calls it; 0 = it only asks how old this node's state is. */
  readonly tokens: number[] = [];
  /** When each began. */
  readonly sinceMs: number[] = [];
  /** When the newest one was sent to the leader, the last time. */
  sentMs = 0;
  #newestNumber = 0;

  get count(): number {
    return this.tokens.length;
  }

  /** The newest one that waits; 0 = none does. */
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

  /** Takes out the oldest `count`. */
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
