import { invariant } from "../invariant.ts";

/** Appends on their way to one follower. Mostly it is one, which takes no list. */
export class Inflight {
  count = 0;
  bytes = 0;
  /** Last entry and bytes of the newest one. */
  #lastIndex = 0;
  #lastBytes = 0;
  /** The same of the others, oldest first. */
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

  /** An ack speaks for every append that ends at or below its index. */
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

  /** Last entry and bytes of each, oldest first. */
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
      invariant(lastIndex > previous, "appends on their way ascend above what is matched");
      invariant(lastIndex < nextIndex, "appends on their way end before the next one");
      previous = lastIndex;
      bytes += values[i + 1] as number;
    }
    invariant(bytes === this.bytes, "bytes on their way are counted");
    invariant(values.length === 2 * this.count, "appends on their way are counted");
  }
}
