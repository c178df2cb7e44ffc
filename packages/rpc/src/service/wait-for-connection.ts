import { timeWithin } from "../outgoing/call-parent.ts";
import { RpcError } from "../errors.ts";
import { ServiceContext } from "./service-context.ts";
import type { ConnectOptions } from "../connection/connect-waiters.ts";
import type { Channel } from "./channel.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";

/** A client or a pool, as opposed to a single connection. */
interface Connecting {
  connect(options: ConnectOptions): Promise<void>;
}

/** Whether a call must wait for a connection. */
export function hasToWait(channel: Channel, isWanted: boolean): channel is Channel & Connecting {
  return isWanted && "connect" in channel && !isConnected(channel);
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
      await channel.connect({ timeoutMs: leftMs, signal: AbortSignal.any(given) });
    } catch (cause) {
      throw cause instanceof RpcError ? asOfCall(cause, timeoutMs) : cause;
    }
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
