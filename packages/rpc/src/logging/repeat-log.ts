/** Longer strings in a line are cut, because they may come from the client. */
const MAX_TEXT_LENGTH = 512;

export interface RepeatLogOptions {
  /** The message of an event. Its repetitions are logged as this message followed by "repeatedly". */
  readonly message: string;
  /** The message that counts the events beyond `maxKinds`. Default: derived from `message`. */
  readonly overflow?: string;
  /** How long repetitions are counted before they are logged as one line. Default: one minute. */
  readonly windowMs?: number;
  /** The most distinct events that are logged per window. Default: 20. */
  readonly maxKinds?: number;
}

/** The fields of a line. `address` is the client's `host:port`. */
type Facts = { readonly address?: string | undefined };

/**
 * Logs an event that clients can cause at any rate. The first event of a kind and a client host is logged immediately and
 * repetitions are counted, so that clients cannot fill the disk.
 */
export class RepeatLog {
  readonly #write: (facts: object, message: string) => void;
  readonly #options: Required<RepeatLogOptions>;
  readonly #counts = new Map<string, { readonly facts: object; repeats: number }>();
  #others = 0;
  #otherAddress: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(write: (facts: object, message: string) => void, options: RepeatLogOptions) {
    const overflow = `${options.message}: further cases were not logged`;
    this.#write = write;
    this.#options = { overflow, windowMs: 60_000, maxKinds: 20, ...options };
  }

  /** Events from one host count as repetitions if their `kind` is equal. */
  note<F extends object>(kind: string, facts: F & Facts): void {
    const { message, windowMs, maxKinds } = this.#options;
    const key = `${facts.address?.replace(/:\d+$/u, "")} ${cut(kind)}`;
    const known = this.#counts.get(key);
    if (known !== undefined) {
      known.repeats++;
    } else if (this.#counts.size >= maxKinds) {
      this.#others++;
      this.#otherAddress = facts.address;
    } else {
      this.#timer ??= setTimeout(() => this.flush(), windowMs).unref();
      const short = Object.fromEntries(
        Object.entries(facts).map(([name, value]) => [
          name,
          typeof value === "string" ? cut(value) : value,
        ]),
      );
      this.#counts.set(key, { facts: short, repeats: 0 });
      this.#write(short, message);
    }
  }

  /** Logs the counts, and starts a new window. */
  flush(): void {
    const { message, overflow } = this.#options;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const { facts, repeats } of this.#counts.values()) {
      if (repeats > 0) {
        this.#write({ ...facts, repeats }, `${message} repeatedly`);
      }
    }
    if (this.#others > 0) {
      this.#write({ calls: this.#others, address: this.#otherAddress }, overflow);
    }
    this.#counts.clear();
    this.#others = 0;
  }
}

function cut(text: string): string {
  return text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}...` : text;
}
