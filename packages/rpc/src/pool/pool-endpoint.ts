import { Status } from "../wire/status.ts";
import { POOLED, type CallHealth } from "../service/channel.ts";
import type { RpcClient } from "../client.ts";
import type { RpcError } from "../errors.ts";
import type { Address } from "../handshake/peer.ts";

export interface HealthOptions {
  /** The consecutive failed calls after which the endpoint is excluded. */
  readonly unhealthyAfter: number;
  /** How long the endpoint is excluded, in milliseconds. One call then probes it. */
  readonly unhealthyMs: number;
}

/** One server of a pool, and its health as observed by calls. */
export class PoolEndpoint implements CallHealth {
  readonly address: Address;
  readonly client: RpcClient;
  readonly #options: HealthOptions;
  #failures = 0;
  /** A performance.now() time. 0 while the endpoint is healthy. */
  #excludedUntilMs = 0;

  constructor(address: Address, client: RpcClient, options: HealthOptions) {
    this.address = address;
    this.client = client;
    this.#options = options;
    client.onConnect((connection) => void POOLED.set(connection, this));
  }

  get isConnected(): boolean {
    return this.client.isConnected;
  }

  /** False while the endpoint is excluded because it is connected but not serving. */
  get isHealthy(): boolean {
    return this.#excludedUntilMs === 0;
  }

  /** Whether a call may use this endpoint. After an exclusion expires, a single failure excludes it again. */
  mayTake(): boolean {
    if (!this.client.isConnected) {
      return false;
    }
    if (this.#excludedUntilMs !== 0) {
      if (performance.now() < this.#excludedUntilMs) {
        return false;
      }
      this.#excludedUntilMs = 0;
    }
    return true;
  }

  onReply(): void {
    this.#failures = 0;
    this.#excludedUntilMs = 0;
  }

  onFail(error: RpcError): void {
    if (!isNotServing(error)) {
      // `isConnected` covers connection loss. Any other remote error shows that the server is serving.
      if (error.code === "DT_RPC_REMOTE") {
        this.onReply();
      }
      return;
    }
    const { unhealthyAfter, unhealthyMs } = this.#options;
    this.#failures = Math.min(this.#failures + 1, unhealthyAfter);
    if (this.#failures === unhealthyAfter) {
      this.#excludedUntilMs = performance.now() + unhealthyMs;
    }
  }
}

/** Whether the error shows that the server is connected but not serving. */
function isNotServing({ code, status, mayHaveExecuted }: RpcError): boolean {
  return (
    // A call that expired before it was sent says nothing about the server.
    (code === "DT_RPC_TIMEOUT" && mayHaveExecuted) ||
    code === "DT_RPC_STOPPING" ||
    (code === "DT_RPC_REMOTE" && (status === Status.notReady || status === Status.stopping))
  );
}
