import { is } from "@dt/codec/internal";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import { checker } from "../../errors.ts";

const PAUSE = { pauseMs: is.integer(0, MAX_PAUSE_MS) };

/** Controls a job while its handler runs. */
export class Job {
  /** The number of delivery attempts, starting at 1. */
  readonly tries: number;
  #pauseMs: number | null = null;
  #isLost = false;
  #losing: AbortController | null = null;

  constructor(tries: number) {
    this.tries = tries;
  }

  /** Aborted when the lease was lost, so that other workers may receive the message. */
  get signal(): AbortSignal {
    this.#losing ??= new AbortController();
    if (this.#isLost) {
      this.#losing.abort();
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

  /** Called by the worker when it has lost the lease. */
  lose(): void {
    this.#isLost = true;
    this.#losing?.abort();
  }
}
