import { setTimeout as sleep } from "node:timers/promises";
import { RaftError } from "@dt/raft";
import { asGroupRejection } from "@dt/raft/internal";
import { RpcError, Status } from "@dt/rpc";
import type { MqChannel } from "./channel.ts";

/** The channel has already retried for its whole timeout, so this only slows down requests that fail immediately. */
const RETRY_MS = 500;
const WARN_EVERY_MS = 60_000;

/** The cluster is unreachable, without a leader, overloaded or out of space. A later attempt may succeed. */
export function isOutage(error: unknown): boolean {
  if (error instanceof RaftError) {
    return error.code === "DT_RAFT_NO_LEADER" || error.code === "DT_RAFT_OUTCOME_UNKNOWN";
  }
  return (
    error instanceof RpcError &&
    (error.code === "DT_RPC_TIMEOUT" ||
      error.code === "DT_RPC_FLOW_CONTROL" ||
      error.status === Status.timeout ||
      error.status === Status.flowControl ||
      error.remoteCode === "DT_RAFT_NO_SPACE")
  );
}

let warnedMs = -Infinity;

/** Reports an outage if the application has no `onError`. */
export function warnOfOutage(error: unknown): void {
  const nowMs = performance.now();
  if (nowMs - warnedMs >= WARN_EVERY_MS) {
    warnedMs = nowMs;
    process.emitWarning(
      `the message queue is unavailable, retrying: ${String(error)}`,
      "MqWarning",
    );
  }
}

/** Retries the requests of a consumer or worker during outages, until it is closed. */
export class OutageRetry {
  readonly #onError: (error: unknown) => void;
  readonly #closing: AbortSignal;
  readonly #channel: Pick<MqChannel, "isClosed">;
  /** One failed request rejects the outcomes of many jobs with the same error. */
  #reported: unknown = null;

  constructor(
    onError: (error: unknown) => void,
    closing: AbortSignal,
    channel: Pick<MqChannel, "isClosed">,
  ) {
    this.#channel = channel;
    this.#onError = onError;
    this.#closing = closing;
  }

  /** Reports an outage and resolves when it is time to retry. Rejects with any other error, and with what `onError` throws. */
  async backOff(error: unknown): Promise<void> {
    if (!isOutage(error)) {
      throw error;
    }
    if (this.#channel.isClosed === true) {
      // Closing has interrupted the request. The next attempt fails with DT_RAFT_CLIENT_CLOSED.
      return;
    }
    if (error !== this.#reported) {
      // Only the cause names the lost offsets.
      const { cause } = error as Error;
      this.#onError(
        cause instanceof RpcError && cause.remoteCode === "DT_RAFT_INCOMPLETE"
          ? asGroupRejection(cause)
          : error,
      );
      this.#reported = error;
    }
    if (!this.#closing.aborted) {
      await sleep(RETRY_MS);
    }
  }

  /**
   * Retries `attempt` during an outage. Resolves with null if an attempt fails after closing began;
   * rejects like `backOff`.
   */
  async run<T>(attempt: () => Promise<T>): Promise<T | null> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await this.backOff(error);
        if (this.#closing.aborted) {
          return null;
        }
      }
    }
  }

  /** Like `run`, but resolves as soon as closing begins. For requests whose outcome no longer matters then. */
  async runUntilClosed(attempt: () => Promise<void>): Promise<void> {
    if (this.#closing.aborted) {
      return;
    }
    const closed = Promise.withResolvers<void>();
    const onAbort = (): void => closed.resolve();
    this.#closing.addEventListener("abort", onAbort);
    try {
      await Promise.race([closed.promise, this.run(attempt)]);
    } finally {
      this.#closing.removeEventListener("abort", onAbort);
    }
  }
}
