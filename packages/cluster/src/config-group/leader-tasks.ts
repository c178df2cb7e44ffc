import { AsyncLocalStorage } from "node:async_hooks";
import { ignore, messageOf } from "@dt/codec/internal";

const RETRY_MS = 1000;

/** Calls `work` after `ms`. Returns a function that cancels the call. */
type After = (ms: number, work: () => void) => () => void;
type Log = (error: unknown) => void;

/** One task's view of a term in which this node leads. */
export interface LeaderTerm {
  /** Aborted when this node learns that the term has ended. Another node may lead before that. */
  readonly signal: AbortSignal;
  /** Resolves with true after `ms`, or with false as soon as the term has ended. One sleep at a time. */
  sleep(ms: number): Promise<boolean>;
  /** Ends the current sleep early. */
  wake(): void;
}

/** Runs tasks while this node leads a group. */
export class LeaderTasks {
  readonly #log: Log;
  readonly #after: After;
  /** An entry that is proposed while a session call is handled would count as that call's. */
  readonly #outsideCalls = AsyncLocalStorage.snapshot();
  readonly #tasks: (() => Promise<void>)[] = [];
  /** Null unless this node leads. */
  #running: AbortController[] | null = null;

  /** A simulation passes its own `after`. */
  constructor(log: Log, after: After = afterRealTime) {
    this.#log = log;
    this.#after = after;
  }

  /** Starts `task` in each term, including the current one. If it rejects, it starts again. `log` gets a repeated failure once. */
  add(task: (term: LeaderTerm) => Promise<void>, log: Log = this.#log): void {
    const run = async (): Promise<void> => {
      const term = this.#enterTerm();
      let logged: string | null = null;
      do {
        try {
          return await task(term);
        } catch (error) {
          if (!term.signal.aborted && messageOf(error) !== logged) {
            logged = messageOf(error);
            log(error);
          }
        }
      } while (await term.sleep(RETRY_MS));
    };
    this.#tasks.push(run);
    if (this.#running !== null) {
      void this.#outsideCalls(run);
    }
  }

  /** See `onLeading` of a raft group. */
  onLeading(term: number | null): void {
    this.#running?.forEach((each) => each.abort());
    this.#running = term === null ? null : [];
    if (term !== null) {
      this.#tasks.forEach((run) => void this.#outsideCalls(run));
    }
  }

  #enterTerm(): LeaderTerm {
    const ending = new AbortController();
    const { signal } = ending;
    let wake: () => void = ignore;
    this.#running?.push(ending);
    signal.addEventListener("abort", () => wake());
    const sleep = async (ms: number): Promise<boolean> => {
      if (!signal.aborted) {
        const woken = new Promise<void>((resolve) => (wake = resolve));
        const cancel = this.#after(Math.max(1, ms), wake);
        await woken;
        cancel();
      }
      return !signal.aborted;
    };
    return { signal, sleep, wake: () => wake() };
  }
}

function afterRealTime(ms: number, work: () => void): () => void {
  const timer = setTimeout(work, ms).unref();
  return () => clearTimeout(timer);
}
