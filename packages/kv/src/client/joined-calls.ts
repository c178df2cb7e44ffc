// Hot path: per call. No closures but the promise's own.
import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { describeArgument } from "./describe-argument.ts";

/** Calls in one request, at most: the server works on them while the next ones come. */
const MAX_CALLS = 128;
/** Characters and bytes in one request, unless one call has more: less than MAX_JOINED_BYTES, with three bytes to a character. */
const MAX_LENGTH = 32 << 10;

/** How calls of one kind reach the store, each with an argument `A`, an outcome `O` in the answer and a result `T`. */
export interface JoinedKind<A, O, T> {
  /** Asked when a call would be the first to wait for others. */
  mayJoin(): boolean;
  /** Calls have begun to wait: `send` sends them before their turn ends. */
  onGathering(send: () => void): void;
  /** In this time; in that of any other call when it is undefined. */
  one(argument: A, timeoutMs: number | undefined): Promise<T>;
  /** The answer may have no room for the last ones. */
  many(all: readonly A[]): Promise<readonly O[]>;
  /** Whether the calls of a request that has failed so are sent again one by one. */
  mayRepeat(error: Error): boolean;
  /** A `rejection` for one that was refused. */
  resultOf(outcome: O, argument: A): T | Promise<never>;
}

type Resolve<T> = (value: T | Promise<T>) => void;

/**
 * Sends the calls of one turn of the event loop with one request, in their order, and settles each by itself. Where the turn
 * before had only one, the first one goes at once, as it is.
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
      this.#send();
    }
    if (this.#arguments.length === 0) {
      if (!this.#kind.mayJoin()) {
        return this.#kind.one(argument, undefined);
      }
      this.#kind.onGathering(this.#send);
    }
    this.#length += length;
    return new Promise((resolve) => {
      this.#arguments.push(argument);
      this.#waiting.push(resolve);
    });
  }

  readonly #send = (): void => {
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
      (error: Error) => {
        // A RaftError may say that the time is over.
        const hasTime =
          deadlineMs === Infinity
            ? !(error instanceof RaftError)
            : deadlineMs - performance.now() >= 1;
        if (this.#kind.mayRepeat(error) && hasTime) {
          this.#settle(all, waiting, [], deadlineMs);
        } else {
          all.forEach((argument, i) => waiting[i]?.(rejection(ownError(error, all, argument))));
        }
      },
    );
  };

  readonly #onTurnEnd = (): void => {
    this.#isBusy = this.#calls > 1;
    this.#calls = 0;
    this.#send();
  };

  /** Those without an outcome were not carried out. */
  #settle(
    all: readonly A[],
    waiting: readonly Resolve<T>[],
    outcomes: readonly O[],
    deadlineMs: number,
  ): void {
    const leftMs =
      deadlineMs === Infinity ? undefined : Math.max(1, deadlineMs - performance.now());
    for (let i = 0; i < all.length; i++) {
      const outcome = outcomes[i];
      const argument = all[i] as A;
      waiting[i]?.(
        outcome === undefined
          ? this.#kind.one(argument, leftMs)
          : this.#kind.resultOf(outcome, argument),
      );
    }
  }
}

/** The error of a request with `all`, for one of its calls. */
function ownError(error: Error, all: readonly unknown[], argument: unknown): Error {
  if (!(error instanceof RaftError || error instanceof RpcError)) {
    return error;
  }
  const options = error.cause === undefined ? {} : { cause: error.cause };
  const own =
    error instanceof RaftError
      ? new RaftError(error.fault, options)
      : new RpcError(error.fault, options);
  const shared = error.message.replace(` (${describeArgument(all)})`, "");
  // A refusal of the group has a code of its own.
  return Object.assign(own, {
    code: error.code,
    message: `${shared} (${describeArgument(argument)})`,
  });
}

/** Rejected when the caller's `await` hangs on it: so the stack of the error leads to the line that made the call. */
export async function rejection(error: Error): Promise<never> {
  // One turn of the microtasks until the call's promise follows this one, and one until that is seen.
  await Promise.resolve();
  await Promise.resolve();
  Error.captureStackTrace(error, rejection);
  throw error;
}
