import { is } from "@dt/codec/internal";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import { checker } from "../../errors.ts";

const PAUSE = { pauseMs: is.integer(0, MAX_PAUSE_MS) };

/** What a worker can do about a message while it handles it. */
export class Job {
  /** How often the message was given to a worker: 1 the first time. */
  readonly tries: number;
  #pauseMs: number | null = null;
  #isLost = false;
  #losing: AbortController | null = null;

  constructor(tries: number) {
    this.tries = tries;
  }

  /** Aborted when others may get the message, since nothing was heard of this worker for too long. */
  get signal(): AbortSignal {
    this.#losing ??= new AbortController();
    if (this.#isLost) {
      this.#losing.abort();
    }
    return this.#losing.signal;
  }

  /** Null when the handler has not asked for another try. */
  get pauseMs(): number | null {
    return this.#pauseMs;
  }

  /**
   * The message is not done when its handler returns: it comes again after `pauseMs`, and that counts as a failed try. Throws
   * DT_MQ_OPTIONS.
   */
  retryIn(pauseMs: number): void {
    checker.check({ pauseMs }, PAUSE);
    this.#pauseMs = pauseMs;
  }

  /** Of the worker: the message is not its own any more. */
  lose(): void {
    this.#isLost = true;
    this.#losing?.abort();
  }
}
