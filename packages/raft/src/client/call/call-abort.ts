import { type Connection } from "@dt/rpc";
import { forgetAbort, listenForAbort } from "@dt/rpc/internal";

/** Links a call's abort signal to its in-flight attempt. */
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

  /** Records a started attempt. `number` is the result of `Connection.start`. */
  started(connection: Connection, number: number): void {
    this.#connection = connection;
    this.#number = number;
  }

  /** Cancels the in-flight attempt. Returns false if there is none. */
  cancelAttempt(): boolean {
    const connection = this.#connection;
    this.#connection = null;
    connection?.cancel(this.#number, this.reason);
    return connection !== null;
  }

  attemptEnded(): void {
    this.#connection = null;
  }

  /** Removes the abort listener when the call has completed. */
  stop(): void {
    forgetAbort(this.#signal, this.#onAbort);
  }
}
