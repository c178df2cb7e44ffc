/**
 * Tracks the last acknowledged and the last attempted write of each key, for verifying the store.
 * Writes to one key are sequential and have ascending numbers.
 */
export class WriteLedger {
  readonly #acknowledged: Float64Array;
  readonly #attempted: Float64Array;
  #acknowledgedCount = 0;

  constructor(keyCount: number) {
    this.#acknowledged = new Float64Array(keyCount);
    this.#attempted = new Float64Array(keyCount);
  }

  get keyCount(): number {
    return this.#acknowledged.length;
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Records the start of a write. `number` must be higher than all earlier ones for the key. */
  attempt(key: number, number: number): void {
    this.#attempted[key] = number;
  }

  acknowledge(key: number, number: number): void {
    this.#acknowledged[key] = number;
    this.#acknowledgedCount++;
  }

  /** Checks the write number found in a key, 0 if it is absent. Returns the problem, or null if the number is valid. */
  check(key: number, found: number): string | null {
    const acknowledged = this.#acknowledged[key] ?? 0;
    const attempted = Math.max(this.#attempted[key] ?? 0, acknowledged);
    if (found < acknowledged) {
      return `write ${acknowledged} was acknowledged, found ${found === 0 ? "nothing" : found}`;
    }
    if (found > attempted) {
      return `write ${found} was found, the last one attempted was ${attempted}`;
    }
    return null;
  }
}
