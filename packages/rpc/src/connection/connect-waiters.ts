import { is } from "@dt/codec/internal";
import { forgetAbort, listenForAbort } from "../util/abort-listeners.ts";
import { checker } from "../util/option-check.ts";
import { RpcError } from "../errors.ts";

/** Options of `connect` on a client or pool. */
export interface ConnectOptions {
  /**
   * Milliseconds to retry while no server is up. 0 rejects with the error of the next attempt, and Infinity waits until
   * `close`. Meanwhile, the reconnect delay stays at 200 ms or `reconnectMinMs`. Default: 10,000.
   */
  readonly timeoutMs?: number;
  /** Aborting rejects with DT_RPC_CANCELLED. The client keeps reconnecting. */
  readonly signal?: AbortSignal;
}

const TIMEOUT = is.matching("a number of 0 or more", (ms) => typeof ms === "number" && ms >= 0);

/**
 * Validates the options of `connect`, or throws DT_RPC_OPTIONS. A non-object is ignored, because
 * `connect` may be used as a callback that receives other arguments, such as an attempt number.
 */
export function connectOptions(options: ConnectOptions): ConnectOptions {
  if (typeof options !== "object" || options === null) {
    return {};
  }
  const rules = {
    timeoutMs: is.nullable(TIMEOUT),
    signal: is.nullable(is.shape({ aborted: is.boolean })),
  };
  checker.checkOptions(options, rules);
  return options;
}

/** The longest delay of a Node timer. Node treats a longer one as 1 ms. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/** `cause` is the error of the last attempt, if one has failed. */
export function connectTimeout(address: string, timeoutMs: number, cause: unknown): RpcError {
  const fault = { code: "DT_RPC_CONNECT_TIMEOUT", address, timeoutMs } as const;
  return cause instanceof Error
    ? new RpcError({ ...fault, lastError: cause.message }, { cause })
    : new RpcError(fault);
}

/** One call of `awaitConnection`. */
class ConnectWaiter {
  /** Whether it keeps waiting after a failed attempt. */
  readonly waitsThroughFailures: boolean;
  readonly #resolve: () => void;
  readonly #reject: (error: RpcError) => void;
  readonly #signal: AbortSignal | null;
  readonly #onAbort: () => void;
  readonly #timer: NodeJS.Timeout | null;

  constructor(
    { timeoutMs = 0, signal }: ConnectOptions,
    resolve: () => void,
    reject: (error: RpcError) => void,
    onTimeout: (waiter: ConnectWaiter) => void,
    onAbort: (waiter: ConnectWaiter) => void,
  ) {
    this.waitsThroughFailures = timeoutMs > 0;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#signal = signal ?? null;
    this.#onAbort = () => onAbort(this);
    if (this.#signal !== null) {
      listenForAbort(this.#signal, this.#onAbort);
    }
    this.#timer =
      this.waitsThroughFailures && timeoutMs !== Infinity
        ? setTimeout(() => onTimeout(this), Math.min(timeoutMs, MAX_TIMER_MS))
        : null;
  }

  /** `error` is null on success. */
  settle(error: RpcError | null): void {
    clearTimeout(this.#timer ?? undefined);
    if (this.#signal !== null) {
      forgetAbort(this.#signal, this.#onAbort);
    }
    if (error === null) {
      this.#resolve();
    } else {
      this.#reject(error);
    }
  }
}

/** The pending calls of `awaitConnection`. */
export class ConnectWaiters {
  readonly #address: string;
  /** A set, because each waiting call adds one and tens of thousands may settle together. */
  readonly #waiters = new Set<ConnectWaiter>();
  /** The error of the last attempt. */
  #lastError: RpcError | null = null;

  constructor(address: string) {
    this.#address = address;
  }

  /** On timeout, rejects with DT_RPC_CONNECT_TIMEOUT and the error of the last attempt as the cause. */
  wait(options: ConnectOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const { timeoutMs = 0, signal } = options;
      const onAbort = (waiter: ConnectWaiter): void => {
        const fault = { code: "DT_RPC_CANCELLED", wasSent: false } as const;
        this.#settle(waiter, new RpcError(fault, { cause: signal?.reason }));
      };
      const onTimeout = (waiter: ConnectWaiter): void =>
        this.#settle(waiter, connectTimeout(this.#address, timeoutMs, this.#lastError));
      const waiter = new ConnectWaiter(options, resolve, reject, onTimeout, onAbort);
      this.#waiters.add(waiter);
      if (signal?.aborted === true) {
        onAbort(waiter);
      }
    });
  }

  onConnected(): void {
    this.#lastError = null;
    for (const waiter of this.#waiters) {
      this.#settle(waiter, null);
    }
  }

  /** Reports a failed attempt. A final failure rejects all waiters. */
  onFailed(error: RpcError, isFinal: boolean): void {
    this.#lastError = error;
    for (const waiter of this.#waiters) {
      if (isFinal || !waiter.waitsThroughFailures) {
        this.#settle(waiter, error);
      }
    }
  }

  #settle(waiter: ConnectWaiter, error: RpcError | null): void {
    this.#waiters.delete(waiter);
    waiter.settle(error);
  }
}
