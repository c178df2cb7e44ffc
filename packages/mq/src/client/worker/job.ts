import { is } from "@dt/codec/internal";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import { checker } from "../../errors.ts";

const PAUSE = { pauseMs: is.integer(0, MAX_PAUSE_MS) };

/** Controls a job while its handler runs. */
export class Job {
  /** The number of delivery attempts, starting at 1. */
  readonly tries: number;
  #pauseMs: number | null = null;
  #reason: Error | null = null;
  #losing: AbortController | null = null;

  constructor(tries: number) {
    this.tries = tries;
  }

  /**
   * Aborted when the lease has expired, after the worker's `timeoutMs`, and at the deadline of `close`. If a handler
   * uses the signal and it is aborted, the attempt fails even if the handler returns.
   */
  get signal(): AbortSignal {
    this.#losing ??= new AbortController();
    if (this.#reason !== null) {
      this.#losing.abort(this.#reason);
    }
    return this.#losing.signal;
  }

  /** The delay passed to `retryIn`, or null if no retry was requested. */
  get pauseMs(): number | null {
    return this.#pauseMs;
  }

  /**
   * Requests redelivery after `pauseMs` instead of completing the job when the handler returns.
   * This counts as a failed attempt. Throws DT_MQ_OPTIONS.
   */
  retryIn(pauseMs: number): void {
    checker.check({ pauseMs }, PAUSE);
    this.#pauseMs = pauseMs;
  }

  /** Called by the worker to abort the signal. */
  lose(reason: Error = new DOMException("the job was aborted", "AbortError")): void {
    this.#reason ??= reason;
    this.#losing?.abort(reason);
  }

  /**
   * Throws if the handler may have returned early because of the signal.
   * @internal
   */
  throwIfAborted(): void {
    this.#losing?.signal.throwIfAborted();
  }
}

/** A handler throws this to fail its job without a retry. The job moves to `deadLetterTopic`, or is discarded if there is none. */
export class UnrecoverableError extends Error {
  override name: string = "UnrecoverableError";
}
