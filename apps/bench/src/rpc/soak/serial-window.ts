/** A ring bitmap of the recently seen serial numbers. */
export class SerialWindow {
  readonly #size: number;
  readonly #bits: Uint8Array;
  /** Serials below it are forgotten. */
  #first = 0;

  /** `size` is a multiple of 8. */
  constructor(size: number) {
    this.#size = size;
    this.#bits = new Uint8Array(size / 8);
  }

  /** Returns false when it was seen before. */
  add(serial: number): boolean {
    while (serial >= this.#first + this.#size) {
      this.#bits[(this.#first % this.#size) >>> 3] = 0;
      this.#first += 8;
    }
    const wasSeen = this.has(serial);
    const position = serial % this.#size;
    const at = position >>> 3;
    this.#bits[at] = (this.#bits[at] ?? 0) | (1 << (position & 7));
    return !wasSeen;
  }

  /** Whether the serial was seen. Returns true for one that is older than the window. */
  has(serial: number): boolean {
    if (serial < this.#first) {
      return true;
    }
    const position = serial % this.#size;
    return (
      serial < this.#first + this.#size &&
      ((this.#bits[position >>> 3] ?? 0) >> (position & 7)) % 2 === 1
    );
  }
}
