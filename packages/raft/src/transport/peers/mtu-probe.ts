import { type Connection, RpcError, type RpcClient } from "@dt/rpc";
import { TlsStallError, PING_COMMAND } from "@dt/rpc/internal";

/** Larger than a jumbo frame. */
const PADDING = Buffer.alloc(10 << 10);
/** Every link carries a message of this size. */
const SMALL_BYTES = 512;
/** How long a message determines the size of the probes. */
const RECENT_MS = 60_000;
/** Shorter than the peer timeout, which would end the probe with another error. */
const TIMEOUT_MS = 3000;

/** `isSizeSuspected` means that large packets timed out just after small ones had arrived. With TLS, the handshake already stalls. */
type OnFailed = (error: unknown, isSizeSuspected: boolean) => void;

/**
 * Makes a link that drops the packets of its entries fail completely. Otherwise heartbeats would keep a leader in office that cannot
 * replicate. After one connection is lost, the other one and each new one get a ping, which TCP lets no heartbeat or vote overtake.
 * The ping is no larger than a recent message, so a link that only needs small packets keeps working.
 */
export class MtuProbe {
  readonly #onFailed: OnFailed;
  #bytes = 0;
  #untilMs = 0;

  constructor(bulk: RpcClient, urgent: RpcClient, onFailed: OnFailed) {
    this.#onFailed = onFailed;
    let wasLost = false;
    for (const client of [bulk, urgent]) {
      client.onConnect((connection) => this.#probe(wasLost ? connection : null, true));
      client.onAttemptFailed((error) => {
        if (error.cause instanceof TlsStallError) {
          onFailed(error, true);
        }
      });
      client.onDisconnect(() => {
        wasLost = true;
        this.#probe(bulk.connection, false);
        this.#probe(urgent.connection, false);
      });
    }
  }

  onSent(bytes: number): void {
    if (bytes > SMALL_BYTES && (bytes >= this.#bytes || performance.now() > this.#untilMs)) {
      this.#bytes = Math.min(bytes, PADDING.length);
      this.#untilMs = performance.now() + RECENT_MS;
    }
  }

  #probe(connection: Connection | null, isNew: boolean): void {
    if (connection?.isOpen === true && performance.now() < this.#untilMs) {
      pingWith(connection, this.#bytes).catch((error: unknown) => {
        const hasTimedOut = error instanceof RpcError && error.code === "DT_RPC_TIMEOUT";
        this.#onFailed(error, isNew && hasTimedOut);
      });
    }
  }
}

/** Sends a ping of this size, or the largest one. Rejects with DT_RPC_TIMEOUT if it is lost. */
export function pingWith(connection: Connection, bytes: number): Promise<unknown> {
  const body = PADDING.subarray(0, Math.min(bytes, connection.peer.limits.maxFrameBytes / 2));
  return connection.request(PING_COMMAND, body, { timeoutMs: TIMEOUT_MS });
}
