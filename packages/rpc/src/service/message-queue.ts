import { failAtCaller } from "../errors.ts";

interface Reader<T> {
  resolve(result: IteratorResult<T, undefined> | Promise<never>): void;
  reject(error: unknown): void;
}

/**
 * The messages of a stream as an async iterable for one reader. The stream's credit bounds the
 * buffered messages. They are delivered before any error.
 */
export class MessageQueue<T> implements AsyncIterableIterator<T, undefined> {
  readonly #onTaken: (byteCount: number) => void;
  readonly #onReturn: () => void;
  /** The method whose responses these are. */
  readonly #method: string | null;
  #messages: T[] = [];
  #byteCounts: number[] = [];
  #first = 0;
  readonly #readers: Reader<T>[] = [];
  #hasEnded = false;
  #error: unknown = null;

  /** `onTaken` is called for each message that the reader takes, and `onReturn` if the reader stops early. */
  constructor(
    onTaken: (byteCount: number) => void,
    onReturn: () => void,
    method: string | null = null,
  ) {
    this.#method = method;
    this.#onTaken = onTaken;
    this.#onReturn = onReturn;
  }

  /** Whether the reader has consumed every message and is waiting for more. */
  get hasReader(): boolean {
    return this.#readers.length > 0;
  }

  push(message: T, byteCount: number): void {
    const reader = this.#readers.shift();
    if (reader !== undefined) {
      reader.resolve({ value: message, done: false });
      this.#onTaken(byteCount);
    } else if (!this.#hasEnded) {
      this.#messages.push(message);
      this.#byteCounts.push(byteCount);
    }
  }

  /** Ends the iteration after the buffered messages. */
  end(): void {
    this.#hasEnded = true;
    for (const reader of this.#readers.splice(0)) {
      reader.resolve({ value: undefined, done: true });
    }
  }

  /** Ends the iteration with an error, after the buffered messages. */
  fail(error: unknown): void {
    if (this.#hasEnded) {
      return;
    }
    this.#hasEnded = true;
    const [reader, ...others] = this.#readers.splice(0);
    if (reader === undefined) {
      this.#error = error;
      return;
    }
    if (this.#method === null) {
      reader.reject(error);
    } else {
      reader.resolve(failAtCaller(error, this.#method));
    }
    for (const other of others) {
      other.resolve({ value: undefined, done: true });
    }
  }

  /** Discards the buffered messages. */
  cut(): void {
    this.#messages = [];
    this.#byteCounts = [];
    this.#first = 0;
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (this.#first < this.#messages.length) {
      const value = this.#messages[this.#first] as T;
      const byteCount = this.#byteCounts[this.#first] as number;
      this.#first++;
      if (this.#first * 2 >= this.#messages.length) {
        this.#messages = this.#messages.slice(this.#first);
        this.#byteCounts = this.#byteCounts.slice(this.#first);
        this.#first = 0;
      }
      this.#onTaken(byteCount);
      return Promise.resolve({ value, done: false });
    }
    if (this.#error !== null) {
      const error = this.#error;
      this.#error = null;
      return failAtCaller(error, this.#method);
    }
    if (this.#hasEnded) {
      return Promise.resolve({ value: undefined, done: true });
    }
    return new Promise((resolve, reject) => {
      this.#readers.push({ resolve, reject });
    });
  }

  /** Called when the reader stops early. */
  return(): Promise<IteratorResult<T, undefined>> {
    const wasOpen = !this.#hasEnded;
    this.cut();
    this.#error = null;
    this.end();
    if (wasOpen) {
      this.#onReturn();
    }
    return Promise.resolve({ value: undefined, done: true });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }
}
