import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { describeArgument } from "./describe-argument.ts";

/** Derives the error of one call from the error of a request that joined several calls. */
export function ownError(
  error: Error,
  request: { readonly keys: readonly string[] },
  key: string,
): Error {
  if (!(error instanceof RaftError || error instanceof RpcError)) {
    return error;
  }
  const options = error.cause === undefined ? {} : { cause: error.cause };
  const own =
    error instanceof RaftError
      ? new RaftError(error.fault, options)
      : new RpcError(error.fault, options);
  const shared = error.message.replace(` (${describeArgument(request)})`, "");
  // A rejection by the group has its own code.
  return Object.assign(own, { code: error.code, message: `${shared} (${describeArgument(key)})` });
}
