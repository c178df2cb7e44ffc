const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** One Ctrl-C may arrive twice: from the terminal and from the parent process. */
const REPEATED_SIGNAL_MS = 1000;

/** A stop request from a signal. A second signal asks for an immediate stop. */
export class StopSignal {
  /** Resolves on the first signal. */
  readonly requested: Promise<void>;
  /** Resolves on the second signal. */
  readonly insisted: Promise<void>;
  readonly #controller = new AbortController();
  readonly #onSignal: () => void;

  constructor(nowMs: () => number = () => performance.now()) {
    const first = Promise.withResolvers<void>();
    const second = Promise.withResolvers<void>();
    this.requested = first.promise;
    this.insisted = second.promise;
    let firstAtMs = 0;
    this.#onSignal = () => {
      if (!this.signal.aborted) {
        firstAtMs = nowMs();
        this.#controller.abort();
        first.resolve();
      } else if (nowMs() - firstAtMs >= REPEATED_SIGNAL_MS) {
        second.resolve();
      }
    };
    for (const signal of SIGNALS) {
      process.on(signal, this.#onSignal);
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Restores the default signal handling. */
  release(): void {
    for (const signal of SIGNALS) {
      process.off(signal, this.#onSignal);
    }
  }

  [Symbol.dispose](): void {
    this.release();
  }
}
