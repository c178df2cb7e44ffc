import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { describeArgument } from "./describe-argument.ts";

/** The error of a request with the keys of several calls, for the call of one of them. */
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
  // A refusal of the group has a code of its own.
  return Object.assign(own, { code: error.code, message: `${shared} (${describeArgument(key)})` });
}
