import { type Connection, PING_COMMAND, RpcError, type RpcClient } from "@dt/rpc";
import { TlsStallError } from "@dt/rpc/internal";

/** Larger than a jumbo frame. */
const PADDING = Buffer.alloc(10 << 10);
/** The link may also drop the large writes of clients, so that no append ever reveals the fault. */
const PROBE_EVERY_MS = 10_000;

/**
 * Makes a link that drops full-size packets fail completely. Otherwise heartbeats would keep a leader in office that cannot
 * replicate. After one connection is lost, the other one and each new one get a large ping, which TCP lets no heartbeat or vote overtake.
 * `onFailed` learns whether large packets timed out just after small ones had arrived. With TLS, the handshake already stalls.
 */
export function probeMtu(
  clients: readonly [bulk: RpcClient, urgent: RpcClient],
  timeoutMs: number,
  onFailed: (error: unknown, isSizeSuspected: boolean) => void,
): void {
  let wasLost = false;
  const probe = (connection: Connection | null, isNew: boolean): void => {
    if (connection?.isOpen === true) {
      const body = PADDING.subarray(0, connection.peer.limits.maxFrameBytes / 2);
      connection
        .request(PING_COMMAND, body, { timeoutMs })
        .catch((error: unknown) =>
          onFailed(error, isNew && error instanceof RpcError && error.code === "DT_RPC_TIMEOUT"),
        );
    }
  };
  clients[1].onConnect((connection) => {
    const timer = setInterval(() => probe(connection, false), PROBE_EVERY_MS).unref();
    connection.onClose(() => clearInterval(timer));
  });
  for (const client of clients) {
    client.onConnect((connection) => probe(wasLost ? connection : null, true));
    client.onAttemptFailed((error) => {
      if (error.cause instanceof TlsStallError) {
        onFailed(error, true);
      }
    });
    client.onDisconnect(() => {
      wasLost = true;
      for (const { connection } of clients) {
        probe(connection, false);
      }
    });
  }
}
