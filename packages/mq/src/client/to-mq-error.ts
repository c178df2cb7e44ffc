import { RaftError } from "@dt/raft";
import { RpcError, Status } from "@dt/rpc";
import { MqError } from "../errors.ts";
import { isRejectionCode, rejectionReason } from "../rejection.ts";

/** A rejection of this package as its own error; any other one stays as it is. */
export function toMqError(error: RpcError): Error {
  const code = error.remoteCode ?? "";
  return isRejectionCode(code)
    ? new MqError({ code, reason: rejectionReason(code) }, { cause: error })
    : error;
}

/** Whoever calls may not do this. It does not help to try again. */
export function isDenied(error: unknown): boolean {
  return error instanceof RpcError && error.status === Status.denied;
}

/** The cluster does not have the group any more. */
export function isGone(error: unknown): boolean {
  return error instanceof RaftError && error.code === "DT_RAFT_GROUP_NOT_FOUND";
}
