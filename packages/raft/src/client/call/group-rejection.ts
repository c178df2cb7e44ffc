import type { RpcError } from "@dt/rpc";

const OWN_CODES = "DT_RAFT_";

/**
 * Replaces the `code` of a remote error with the group's own DT_RAFT_ code. The error remains an
 * `RpcError` and keeps its other fields.
 */
export function asGroupRejection(error: RpcError): RpcError {
  const { fault } = error;
  if (fault.code !== "DT_RPC_REMOTE" || fault.remoteCode?.startsWith(OWN_CODES) !== true) {
    return error;
  }
  const { remoteCode, remoteMessage } = fault;
  const message = remoteMessage.startsWith(remoteCode)
    ? remoteMessage
    : `${remoteCode}: ${remoteMessage}`;
  return Object.assign(error, { code: remoteCode, message });
}
