// Hot path: per write and read. Bench: apps/bench raft. No closures, no promises.
import { isPromise } from "@dt/codec/internal";
import type { RaftError } from "../../errors.ts";
import type { Proposal, ReadWaiter } from "../state-machine.ts";

/** The callback interface, allowing for async implementations. */
interface Callbacks<R> {
  succeed(result: R, index: number): unknown;
}

/**
 * Invokes the application's write and read callbacks. If one throws or rejects, the error goes to
 * `onError` and other requests are unaffected. Without `onError`, the error is rethrown.
 */
export class WaiterGuard {
  readonly #onError: ((error: unknown) => void) | undefined;

  constructor(onError?: (error: unknown) => void) {
    this.#onError = onError;
  }

  succeed<R>(proposal: Proposal<R>, result: R, index: number): void {
    const callbacks: Callbacks<R> = proposal;
    try {
      this.#catchAsync(callbacks.succeed(result, index));
    } catch (error) {
      this.#report(error);
    }
  }

  ready(waiter: ReadWaiter): void {
    const callbacks: { ready(): unknown } = waiter;
    try {
      this.#catchAsync(callbacks.ready());
    } catch (error) {
      this.#report(error);
    }
  }

  fail(waiter: Pick<Proposal<never>, "fail">, reason: RaftError): void {
    const callbacks: { fail(reason: RaftError): unknown } = waiter;
    try {
      this.#catchAsync(callbacks.fail(reason));
    } catch (error) {
      this.#report(error);
    }
  }

  #catchAsync(outcome: unknown): void {
    if (isPromise(outcome) && this.#onError !== undefined) {
      outcome.then(undefined, this.#onError);
    }
  }

  #report(error: unknown): void {
    if (this.#onError === undefined) {
      throw error;
    }
    this.#onError(error);
  }
}
