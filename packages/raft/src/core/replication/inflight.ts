import { invariant } from "../invariant.ts";

/** The appends in flight to one follower. The common case of a single append needs no list. */
export class Inflight {
  count = 0;
  bytes = 0;
  /** Last index and size of the newest append. */
  #lastIndex = 0;
  #lastBytes = 0;
  /** Pairs of last index and size for the other appends, oldest first. */
  #earlier: number[] = [];

  add(lastIndex: number, bytes: number): void {
    if (this.count > 0) {
      this.#earlier.push(this.#lastIndex, this.#lastBytes);
    }
    this.#lastIndex = lastIndex;
    this.#lastBytes = bytes;
    this.count++;
    this.bytes += bytes;
  }

  /** Frees every append that ends at or before the acknowledged `index`. */
  freeTo(index: number): void {
    if (index >= this.#lastIndex) {
      this.clear();
    }
    while (this.count > 1 && (this.#earlier[0] as number) <= index) {
      this.#earlier.shift();
      this.bytes -= this.#earlier.shift() as number;
      this.count--;
    }
  }

  clear(): void {
    if (this.count > 1) {
      this.#earlier = [];
    }
    this.count = 0;
    this.bytes = 0;
  }

  /** Returns pairs of last index and size, oldest first. */
  values(): number[] {
    return this.count === 0 ? [] : [...this.#earlier, this.#lastIndex, this.#lastBytes];
  }

  clone(): Inflight {
    const copy = new Inflight();
    const values = this.values();
    for (let i = 0; i < values.length; i += 2) {
      copy.add(values[i] as number, values[i + 1] as number);
    }
    return copy;
  }

  assertInvariants(matchIndex: number, nextIndex: number): void {
    const values = this.values();
    let bytes = 0;
    let previous = matchIndex;
    for (let i = 0; i < values.length; i += 2) {
      const lastIndex = values[i] as number;
      invariant(lastIndex > previous, "in-flight appends ascend above matchIndex");
      invariant(lastIndex < nextIndex, "in-flight appends end before nextIndex");
      previous = lastIndex;
      bytes += values[i + 1] as number;
    }
    invariant(bytes === this.bytes, "the in-flight byte count is accurate");
    invariant(values.length === 2 * this.count, "the in-flight append count is accurate");
  }
}
