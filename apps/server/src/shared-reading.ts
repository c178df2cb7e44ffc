/**
 * Shares an expensive reading among all pages that poll it. Concurrent callers get the same reading, and later ones
 * reuse it for as long as `reuseMs` returns.
 */
export class SharedReading<T> {
  readonly #read: () => Promise<T>;
  readonly #reuseMs: (value: T) => number;
  #current: { readonly value: Promise<T>; untilMs: number } | null = null;

  constructor(read: () => Promise<T>, reuseMs: (value: T) => number = () => Infinity) {
    this.#read = read;
    this.#reuseMs = reuseMs;
  }

  async get(): Promise<T> {
    if (this.#current !== null && performance.now() < this.#current.untilMs) {
      return this.#current.value;
    }
    const reading = { value: this.#read(), untilMs: Infinity };
    this.#current = reading;
    let reuseMs = 0;
    try {
      const value = await reading.value;
      reuseMs = this.#reuseMs(value);
      return value;
    } finally {
      reading.untilMs = performance.now() + reuseMs;
    }
  }

  /** Makes the next call read again. */
  invalidate(): void {
    this.#current = null;
  }
}
