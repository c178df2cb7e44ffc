/** A client violated the protocol or failed to authenticate, and its connection is closed. */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
  /** A Kafka client violated the protocol or failed to log in. The node closes its connection. */
  readonly code = "DT_KAFKA_PROTOCOL";

  constructor(reason: string) {
    super(`DT_KAFKA_PROTOCOL: ${reason}`);
  }
}

/** The reason for closing a connection that cannot get memory. Clients reconnect and retry. */
export const BUDGET_EXHAUSTED = "the node's memory budget is exhausted";
