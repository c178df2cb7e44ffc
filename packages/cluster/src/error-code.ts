import { isError } from "@dt/codec/internal";
import { RpcError } from "@dt/rpc";

/** The most specific code of an error. For a rejected call, that is the code of the remote node. */
export function errorCode(error: unknown): string {
  if (error instanceof RpcError) {
    return error.remoteCode ?? error.code;
  }
  return isError(error) && "code" in error ? String(error.code) : String(error);
}
