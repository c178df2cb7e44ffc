import { RaftError } from "@dt/raft";
import { RpcError, Status } from "@dt/rpc";
import { MqError } from "../errors.ts";
import { isRejectionCode, rejectionReason } from "../rejection.ts";

/** Converts a rejection with a code of this package to an `MqError`. Other errors are returned unchanged. */
export function toMqError(error: RpcError): Error {
  const code = error.remoteCode ?? "";
  return isRejectionCode(code)
    ? new MqError({ code, reason: rejectionReason(code) }, { cause: error })
    : error;
}

/** The caller lacks permission, so a retry does not help. */
export function isDenied(error: unknown): boolean {
  return error instanceof RpcError && error.status === Status.denied;
}

/** The raft group no longer exists. */
export function isGone(error: unknown): boolean {
  return error instanceof RaftError && error.code === "DT_RAFT_GROUP_NOT_FOUND";
}
