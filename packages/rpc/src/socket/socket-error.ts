import { errorCodeOf } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

/** The system error code, such as ECONNREFUSED. No other place reads it. */
function errnoOf(error: unknown): string {
  return errorCodeOf(error) || "UNKNOWN";
}

export function connectError(address: string, error: unknown): RpcError {
  return new RpcError({ code: "DT_RPC_CONNECT", address, errno: errnoOf(error) }, { cause: error });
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

/** Classifies an error while connecting with TLS as a TLS error or a connection error. */
export function tlsConnectError(address: string, error: Error): RpcError {
  return isOfSystem(error) ? connectError(address, error) : tlsError(address, error);
}

/** System errors have a `syscall`, except for a reset during the handshake and those of a custom `lookup`. */
function isOfSystem(error: Error): boolean {
  return "syscall" in error || ["ECONNRESET", "ENOTFOUND", "EAI_AGAIN"].includes(errnoOf(error));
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
