import { ignore } from "@dt/codec/internal";
import { timeWithin } from "../outgoing/call-parent.ts";
import { RpcError } from "../errors.ts";
import type { Connection } from "../api.ts";
import { UNHANDLED } from "../wire/status.ts";
import { ServiceContext } from "./service-context.ts";
import type { ConnectOptions } from "../connection/connect-waiters.ts";
import { CallSignals, type Channel } from "./channel.ts";
import { timeUntil } from "./failover.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";

/** Enough to connect with TLS and a login at a round trip of 300 ms. */
const SUCCESSOR_MS = 2000;
/** Each one skips a reconnect backoff. */
const MAX_SUCCESSORS = 3;

/** A client or a pool, as opposed to a single connection. */
interface Connecting {
  awaitConnection(options: ConnectOptions): Promise<void>;
  retryNow?(): void;
}

/** Whether a call must wait for a connection. */
export function hasToWait(channel: Channel, isWanted: boolean): channel is Channel & Connecting {
  return isWanted && "awaitConnection" in channel && !isConnected(channel);
}

/** Avoids reading `connection` if possible, because that advances a pool's round-robin position. */
function isConnected(channel: Channel): boolean {
  if ("isConnected" in channel && typeof channel.isConnected === "boolean") {
    return channel.isConnected;
  }
  return !("connection" in channel) || channel.connection !== null;
}

/**
 * Waits for a connection, and resolves with the call options for the remaining time. Rejects with
 * DT_RPC_TIMEOUT, DT_RPC_CANCELLED or DT_RPC_CLOSED, or with DT_RPC_NOT_CONNECTED after a permanent failure.
 */
export async function waitForConnection<O extends MethodCallOptions>(
  channel: Channel & Connecting,
  timeoutMs: number,
  options: O,
): Promise<O> {
  const { parent, signal } = options;
  const limitMs = parent === undefined ? timeoutMs : timeWithin(parent, timeoutMs);
  const startMs = performance.now();
  const signals = [signal, parent instanceof ServiceContext ? parent.signal : undefined];
  const given = signals.filter((one) => one !== undefined);
  for (;;) {
    const leftMs = limitMs === 0 ? Infinity : limitMs - (performance.now() - startMs);
    if (leftMs <= 0) {
      throw new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: false });
    }
    if (isConnected(channel)) {
      return { ...options, timeoutMs: limitMs === 0 ? 0 : leftMs };
    }
    try {
      await channel.awaitConnection({ timeoutMs: leftMs, signal: AbortSignal.any(given) });
    } catch (cause) {
      throw cause instanceof RpcError ? asOfCall(cause, timeoutMs) : cause;
    }
  }
}

/** Whether a call may wait for the next connection to the same address. Unlike `mayMove`, it excludes a handler that gave up. */
export function mayAwaitSuccessor(
  channel: Channel,
  used: Connection,
  error: RpcError,
  triesLeft: number,
): boolean {
  const isUnhandled = error.code !== "DT_RPC_REMOTE" || error.detail?.equals(UNHANDLED) === true;
  return isUnhandled && !used.isOpen && "retryNow" in channel && triesLeft > -MAX_SUCCESSORS;
}

/**
 * Waits for a new connection, because another server may have taken over the address of one that has stopped.
 * Rejects with `rejection`, the call's own error, if the attempt fails. `deadlineMs` is the result of `deadlineOf`.
 */
export async function waitForSuccessor(
  channel: Channel,
  rejection: RpcError,
  deadlineMs: number,
  options: MethodCallOptions,
): Promise<void> {
  const limitMs = Math.min(SUCCESSOR_MS, timeUntil(deadlineMs) || Infinity);
  const leftMs = options.parent === undefined ? limitMs : timeWithin(options.parent, limitMs);
  const waiting = new AbortController();
  const timer = setTimeout(() => waiting.abort(), Math.max(leftMs, 0));
  const signals = new CallSignals(options, () => waiting.abort());
  signals.listen();
  if (hasToWait(channel, true)) {
    channel.retryNow?.();
    // The client logs a failed attempt.
    await channel.awaitConnection({ signal: waiting.signal }).catch(ignore);
  }
  clearTimeout(timer);
  signals.forget();
  signals.check();
  if (!isConnected(channel)) {
    throw rejection;
  }
}

function asOfCall(cause: RpcError, timeoutMs: number): RpcError {
  switch (cause.code) {
    case "DT_RPC_CONNECT_TIMEOUT":
      return new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: false }, { cause });
    case "DT_RPC_CANCELLED":
    case "DT_RPC_CLOSED":
    case "DT_RPC_OPTIONS":
      return cause;
    default: {
      const address = "any peer of the channel";
      return new RpcError({ code: "DT_RPC_NOT_CONNECTED", address }, { cause });
    }
  }
}
