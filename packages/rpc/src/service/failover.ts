import { Status } from "../wire/status.ts";
import type { RpcError } from "../errors.ts";
import type { Channel } from "./channel.ts";

/** The number of servers that a call on this channel may try. Only a pool has more than one. */
export function triesOf(channel: Channel): number {
  return "maxTries" in channel ? (channel.maxTries as number) : 1;
}

/** The performance.now() time at which a call that starts now times out, or 0 for no deadline. */
export function deadlineOf(timeoutMs: number): number {
  return timeoutMs === 0 ? 0 : performance.now() + timeoutMs;
}

/** The timeout of the next attempt. Negative if no time is left, because 0 means no deadline. */
export function timeUntil(deadlineMs: number): number {
  return deadlineMs === 0 ? 0 : deadlineMs - performance.now() || -1;
}

/** Whether time is left, and the request was never sent or a stopping server rejected it without handling it. */
export function mayMove(error: RpcError, deadlineMs: number): boolean {
  if (error.mayHaveExecuted || timeUntil(deadlineMs) < 0) {
    return false;
  }
  const { code, status } = error;
  return (
    code === "DT_RPC_NOT_CONNECTED" ||
    code === "DT_RPC_STOPPING" ||
    code === "DT_RPC_CONNECTION_LOST" ||
    code === "DT_RPC_FLOW_CONTROL" ||
    (code === "DT_RPC_REMOTE" && status === Status.stopping)
  );
}
