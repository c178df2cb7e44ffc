/** A queue with many writers and one reader. It drops the oldest lines if the reader lags. */
export class LineQueue<T> implements AsyncIterable<T> {
  readonly #maxLines: number;
  readonly #lines: T[] = [];
  #wake: () => void = () => {};
  #isClosed = false;
  #error: Error | null = null;

  constructor(maxLines = 100) {
    this.#maxLines = maxLines;
  }

  push(line: T): void {
    this.#lines.push(line);
    if (this.#lines.length > this.#maxLines) {
      this.#lines.shift();
    }
    this.#wake();
  }

  /** The reader receives the remaining lines. It then throws `error` if that is an Error. */
  close(error: unknown): void {
    this.#isClosed = true;
    this.#error = error instanceof Error ? error : null;
    this.#wake();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    for (;;) {
      const line = this.#lines.shift();
      if (line !== undefined) {
        yield line;
      } else if (this.#isClosed) {
        if (this.#error !== null) {
          throw this.#error;
        }
        return;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }
}
