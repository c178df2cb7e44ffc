import { RpcError } from "../errors.ts";
import { Status } from "../wire/status.ts";
import { connectTimeout, MAX_TIMER_MS, type ConnectOptions } from "./connect-waiters.ts";

const TIMEOUT_MS = 10_000;
/** The longest reconnect delay while `connect` waits. */
const RETRY_MS = 200;
/** A proxy in front of a server that is starting accepts the connection, and then closes or ignores it. */
const NOT_UP: ReadonlySet<string> = new Set([
  "DT_RPC_CONNECT",
  "DT_RPC_CONNECT_TIMEOUT",
  "DT_RPC_CONNECTION_LOST",
  "DT_RPC_HANDSHAKE_TIMEOUT",
  "DT_RPC_SOCKET",
  "DT_RPC_STOPPING",
  "DT_RPC_TOO_MANY_CONNECTIONS",
  "DT_RPC_TOO_MANY_HANDSHAKES",
]);

/** A client or a pool. */
export interface Dialer {
  /** Settles with the next attempt. */
  awaitConnection(options: ConnectOptions): Promise<void>;
  retryWithin(maxMs: number): void;
}

interface WaitOptions extends ConnectOptions {
  /** Lets the first attempts outlast `timeoutMs`. It is for a timeout that was chosen for calls, which a login may exceed. */
  readonly finishesFirst?: boolean;
  /** Whether waiting may cure an error. */
  readonly isTemporary?: (error: unknown) => boolean;
}

/**
 * The rule of every `connect`: resolves when one dialer has connected, and retries until `timeoutMs` while no server is up.
 * Any other error ends the wait as soon as each dialer has failed once.
 */
export async function waitForServer(
  address: string,
  dialers: readonly Dialer[],
  options: WaitOptions,
): Promise<void> {
  const { signal, finishesFirst = false, isTemporary = isNotUp } = options;
  const timeoutMs = options.timeoutMs ?? TIMEOUT_MS;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const errors = new Map<Dialer, unknown>();
  let isLate = timeoutMs === 0;
  const check = (): void => {
    const all = [...errors.values()];
    // A rejected login or certificate explains more than a server that is down.
    const final = all.find((error) => !isTemporary(error));
    const cause = all.at(-1);
    const hasTriedAll = errors.size === dialers.length;
    if (hasTriedAll && (final !== undefined || timeoutMs === 0)) {
      reject(final ?? cause);
    } else if (isLate && (hasTriedAll || (timeoutMs > 0 && !finishesFirst))) {
      reject(final ?? connectTimeout(address, timeoutMs, cause));
    }
  };
  const retry = async (dialer: Dialer): Promise<void> => {
    for (;;) {
      try {
        return resolve(await dialer.awaitConnection(signal ? { signal } : {}));
      } catch (error) {
        errors.delete(dialer);
        errors.set(dialer, error);
        check();
        if (isLate || !isTemporary(error)) {
          return;
        }
        dialer.retryWithin(RETRY_MS);
      }
    }
  };
  const onLate = (): void => {
    isLate = true;
    check();
  };
  const timer =
    isLate || timeoutMs === Infinity
      ? undefined
      : setTimeout(onLate, Math.min(timeoutMs, MAX_TIMER_MS));
  dialers.forEach((dialer) => void retry(dialer));
  try {
    await promise;
  } finally {
    clearTimeout(timer);
    // This ends the retries of the other dialers.
    isLate = true;
  }
}

/** Whether a connection failed because its server is down, starting, stopping or full. */
export function isNotUp(error: unknown): boolean {
  // Node throws a TypeError for a malformed host or path.
  return (
    error instanceof RpcError &&
    !(error.cause instanceof TypeError) &&
    (NOT_UP.has(error.remoteCode ?? error.code) ||
      (error.code === "DT_RPC_REFUSED" && error.status === Status.notReady))
  );
}
