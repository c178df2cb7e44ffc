import { type Connection, PING_COMMAND, type RpcClient } from "@dt/rpc";

/** Larger than a jumbo frame. */
const PADDING = Buffer.alloc(10 << 10);

/**
 * Makes a link that drops full-size packets fail completely. Otherwise heartbeats would keep a leader in office that cannot
 * replicate. After one connection is lost, the other one and each new one get a large ping, which TCP lets no heartbeat or vote overtake.
 * `onFailed` learns whether the connection had just completed its handshake, which proves that small packets arrive.
 */
export function probeMtuAfterLoss(
  clients: readonly RpcClient[],
  timeoutMs: number,
  onFailed: (error: unknown, isNew: boolean) => void,
): void {
  let wasLost = false;
  const probe = (connection: Connection | null, isNew: boolean): void => {
    if (wasLost && connection?.isOpen === true) {
      const body = PADDING.subarray(0, connection.peer.limits.maxFrameBytes / 2);
      connection
        .request(PING_COMMAND, body, { timeoutMs })
        .catch((error: unknown) => onFailed(error, isNew));
    }
  };
  for (const client of clients) {
    client.onConnect((connection) => probe(connection, true));
    client.onDisconnect(() => {
      wasLost = true;
      for (const { connection } of clients) {
        probe(connection, false);
      }
    });
  }
}
