/** A client violated the protocol or failed to authenticate, and its connection is closed. */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
  readonly code = "DT_KAFKA_PROTOCOL";

  constructor(reason: string) {
    super(`DT_KAFKA_PROTOCOL: ${reason}`);
  }
}
