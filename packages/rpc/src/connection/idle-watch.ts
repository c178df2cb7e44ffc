/** Waits until nothing is in flight. */
export class IdleWatch {
  readonly #isIdle: () => boolean;
  #waiters: (() => void)[] = [];

  constructor(isIdle: () => boolean) {
    this.#isIdle = isIdle;
  }

  /** Must be called whenever the condition may have become true. */
  check(): void {
    if (this.#waiters.length > 0 && this.#isIdle()) {
      const waiters = this.#waiters;
      this.#waiters = [];
      for (const wake of waiters) {
        wake();
      }
    }
  }

  /** Resolves when idle, or after `maxMs` milliseconds. */
  wait(maxMs: number): Promise<void> {
    if (maxMs <= 0 || this.#isIdle()) {
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, maxMs);
      this.#waiters.push(() => {
        clearTimeout(timer);
        resolve();
      });
    });
  }
}
