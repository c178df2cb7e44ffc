import { forgetAbort, listenForAbort, type Connection } from "@dt/rpc";

/** The signal that ends a call, and how to reach the attempt that is in flight. */
export class CallAbort {
  readonly #signal: AbortSignal;
  readonly #onAbort: () => void;
  #connection: Connection | null = null;
  #number = 0;

  constructor(signal: AbortSignal, onAbort: () => void) {
    this.#signal = signal;
    this.#onAbort = onAbort;
    listenForAbort(signal, onAbort);
  }

  get reason(): unknown {
    return this.#signal.reason;
  }

  /** An attempt has left; `number` is what `Connection.start` has returned. */
  started(connection: Connection, number: number): void {
    this.#connection = connection;
    this.#number = number;
  }

  /** Ends the attempt that is in flight; false when there is none. */
  cancelAttempt(): boolean {
    const connection = this.#connection;
    this.#connection = null;
    connection?.cancel(this.#number, this.reason);
    return connection !== null;
  }

  /** The attempt has ended. */
  attemptEnded(): void {
    this.#connection = null;
  }

  /** The call has ended. */
  stop(): void {
    forgetAbort(this.#signal, this.#onAbort);
  }
}
