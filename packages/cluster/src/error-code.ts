import { RpcError } from "@dt/rpc";

/** The code that says most: that of the node which refused. */
export function errorCode(error: unknown): string {
  if (error instanceof RpcError) {
    return error.remoteCode ?? error.code;
  }
  return error instanceof Error && "code" in error ? String(error.code) : String(error);
}
