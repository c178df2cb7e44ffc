import type { WatchOp } from "../../command/watch/watch-request.ts";

/** Maximum key characters per message, unless it has only one operation. A message must fit half the stream window. */
const MAX_KEYS_LENGTH = 16 << 10;
const MAX_OPS = 1000;

/**
 * Queues a client's watch operations for one node. Operations from the same turn share messages. Supports one reader.
 */
export class OpQueue implements AsyncIterableIterator<readonly WatchOp[], undefined> {
  #ops: WatchOp[] = [];
  #resolve: ((result: IteratorResult<readonly WatchOp[], undefined>) => void) | null = null;
  #isFlushScheduled = false;
  #hasEnded = false;

  push(op: WatchOp): void {
    this.#ops.push(op);
    if (this.#resolve !== null && !this.#isFlushScheduled) {
      this.#isFlushScheduled = true;
      queueMicrotask(this.#flush);
    }
  }

  /** Ends the iteration and drops queued operations. */
  end(): void {
    this.#hasEnded = true;
    this.#ops = [];
    this.#resolve?.({ value: undefined, done: true });
    this.#resolve = null;
  }

  next(): Promise<IteratorResult<readonly WatchOp[], undefined>> {
    if (this.#hasEnded) {
      return Promise.resolve({ value: undefined, done: true });
    }
    return new Promise((resolve) => {
      this.#resolve = resolve;
      if (this.#ops.length > 0) {
        this.#flush();
      }
    });
  }

  return(): Promise<IteratorResult<readonly WatchOp[], undefined>> {
    this.end();
    return Promise.resolve({ value: undefined, done: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  readonly #flush = (): void => {
    this.#isFlushScheduled = false;
    if (this.#resolve !== null && this.#ops.length > 0) {
      const value = this.#ops.splice(0, countOfMessage(this.#ops));
      this.#resolve({ value, done: false });
      this.#resolve = null;
    }
  };
}

function countOfMessage(ops: readonly WatchOp[]): number {
  const most = Math.min(ops.length, MAX_OPS);
  let keysLength = 0;
  for (let count = 0; count < most; count++) {
    const op = ops[count] as WatchOp;
    keysLength += typeof op === "number" ? 0 : op.key.length;
    if (keysLength > MAX_KEYS_LENGTH && count > 0) {
      return count;
    }
  }
  return most;
}
