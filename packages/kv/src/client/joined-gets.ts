// Hot path: per call. No closures but the promise's own.
import { RaftError } from "@dt/raft";
import type { KvError } from "../errors.ts";
import { refusalWithCode } from "../refusal.ts";
import type { RefusalCode } from "../refusal.ts";
import { refusal } from "./client-check.ts";
import { describeArgument, keyOf } from "./describe-argument.ts";

/** Calls in one request, at most: the server works on them while the next ones come. */
const MAX_CALLS = 128;
/** Characters and bytes in one request, unless one call has more. */
const MAX_LENGTH = 32 << 10;

/** What became of one call of a request. */
type Outcome<O> =
  | (O & { readonly isOk: true })
  | { readonly isOk: false; readonly code: RefusalCode };

/** How calls of one kind reach the store, each with an argument `A`. */
export interface JoinedKind<A, O, T> {
  /** They may be carried out more than once without harm. */
  readonly isRead: boolean;
  /** In this time; in that of any other call when it is undefined. */
  one(argument: A, timeoutMs: number | undefined): Promise<T>;
  /** The answer may have no room for the last ones. */
  many(all: readonly A[]): Promise<readonly Outcome<O>[]>;
  valueOf(outcome: O): T;
}

type Resolve<T> = (value: T | Promise<T>) => void;

/**
 * Sends the calls of one turn of the event loop with one request, in their order, and settles each by itself. Where the turn
 * before had only one, the first one goes at once, as it is. What is refused as a whole is sent again one by one.
 */
export class JoinedCalls<A, O, T> {
  readonly #kind: JoinedKind<A, O, T>;
  /** Of a call; Infinity where the channel alone knows. */
  readonly #timeoutMs: number;
  #arguments: A[] = [];
  #waiting: Resolve<T>[] = [];
  #length = 0;
  /** Of this turn. */
  #calls = 0;
  /** The turn before had more than one. */
  #isBusy = false;

  constructor(kind: JoinedKind<A, O, T>, timeoutMs: number) {
    this.#kind = kind;
    this.#timeoutMs = timeoutMs;
  }

  /** `length` is that of the argument in characters or bytes. */
  call(argument: A, length: number): Promise<T> {
    if (this.#calls++ === 0) {
      // Before the connection's own, so that one write takes all.
      process.nextTick(this.#onTurnEnd);
      if (!this.#isBusy) {
        return this.#kind.one(argument, undefined);
      }
    }
    if (this.#length + length > MAX_LENGTH || this.#arguments.length === MAX_CALLS) {
      this.send();
    }
    this.#length += length;
    return new Promise((resolve) => {
      this.#arguments.push(argument);
      this.#waiting.push(resolve);
    });
  }

  /** Sends what waits now, so that a call of another kind that is about to be sent does not overtake it. */
  send(): void {
    const all = this.#arguments;
    const waiting = this.#waiting;
    if (all.length === 0) {
      return;
    }
    this.#arguments = [];
    this.#waiting = [];
    this.#length = 0;
    const deadlineMs = performance.now() + this.#timeoutMs;
    if (all.length === 1) {
      this.#settle(all, waiting, [], deadlineMs);
      return;
    }
    this.#kind.many(all).then(
      (outcomes) => this.#settle(all, waiting, outcomes, deadlineMs),
      (error: KvError | RaftError) => {
        const isHarmless = this.#kind.isRead || error.mayHaveExecuted === false;
        // A RaftError may say that the time is over.
        const hasTime =
          deadlineMs === Infinity
            ? !(error instanceof RaftError)
            : deadlineMs - performance.now() >= 1;
        if (isHarmless && hasTime) {
          this.#settle(all, waiting, [], deadlineMs);
        } else {
          all.forEach((argument, i) => waiting[i]?.(rejection(ownError(error, argument))));
        }
      },
    );
  }

  readonly #onTurnEnd = (): void => {
    this.#isBusy = this.#calls > 1;
    this.#calls = 0;
    this.send();
  };

  /** Those without an outcome were not carried out. */
  #settle(
    all: readonly A[],
    waiting: readonly Resolve<T>[],
    outcomes: readonly Outcome<O>[],
    deadlineMs: number,
  ): void {
    const leftMs =
      deadlineMs === Infinity ? undefined : Math.max(1, deadlineMs - performance.now());
    for (let i = 0; i < all.length; i++) {
      const outcome = outcomes[i];
      if (outcome === undefined) {
        waiting[i]?.(this.#kind.one(all[i] as A, leftMs));
      } else if (outcome.isOk) {
        waiting[i]?.(this.#kind.valueOf(outcome));
      } else {
        waiting[i]?.(rejection(refusal(refusalWithCode(outcome.code), keyOf(all[i]))));
      }
    }
  }
}

/** An error of many calls, for one of them. */
function ownError(error: Error, argument: unknown): Error {
  if (!(error instanceof RaftError)) {
    return error;
  }
  const own = new RaftError(error.fault, { cause: error.cause });
  own.message += ` (${describeArgument(argument)})`;
  return own;
}

/** Rejected when the caller's `await` hangs on it: so the stack of the error leads to the line that made the call. */
async function rejection(error: Error): Promise<never> {
  // One turn of the microtasks until the call's promise follows this one, and one until that is seen.
  await Promise.resolve();
  await Promise.resolve();
  Error.captureStackTrace(error, rejection);
  throw error;
}
