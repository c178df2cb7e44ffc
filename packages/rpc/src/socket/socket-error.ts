import { errorCodeOf } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

/** The system error code, such as ECONNREFUSED. No other place reads it. */
function errnoOf(error: unknown): string {
  return errorCodeOf(error) || "UNKNOWN";
}

/** A name with several addresses fails once for each. A refusal says the most, because that address was reached. */
export function connectError(address: string, error: unknown): RpcError {
  const refusal: unknown = error instanceof AggregateError ? error.errors.find(isRefused) : null;
  const errno = errnoOf(refusal ?? error);
  return new RpcError({ code: "DT_RPC_CONNECT", address, errno }, { cause: error });
}

export function listenError(address: string, error: unknown): RpcError {
  return new RpcError({ code: "DT_RPC_LISTEN", address, errno: errnoOf(error) }, { cause: error });
}

/** An error of an established socket. This includes a TLS alert about the local certificate. */
export function socketError(error: unknown): RpcError {
  return new RpcError({ code: "DT_RPC_SOCKET", errno: errnoOf(error) }, { cause: error });
}

/** An error before the TLS handshake completed. */
export function tlsError(address: string, error: unknown): RpcError {
  const reason = errnoOf(error);
  return new RpcError({ code: "DT_RPC_TLS", address, reason }, { cause: error });
}

/**
 * An error after the server accepted the connection, and before the TLS handshake completed. The connection itself can still
 * fail then. Node reports that with the system call, or as ECONNRESET if the server has closed it.
 */
export function tlsHandshakeError(address: string, error: Error): RpcError {
  const isLost = "syscall" in error || errnoOf(error) === "ECONNRESET";
  return isLost ? connectError(address, error) : tlsError(address, error);
}

/** Whether a handshake ended only because the peer closed the connection. */
export function isHangUp({ code, cause }: RpcError): boolean {
  return code === "DT_RPC_CONNECTION_LOST" || ["ECONNRESET", "EPIPE"].includes(errnoOf(cause));
}

export function isAddressInUse(error: unknown): boolean {
  return errnoOf(error) === "EADDRINUSE";
}

export function isRefused(error: unknown): boolean {
  return errnoOf(error) === "ECONNREFUSED";
}
