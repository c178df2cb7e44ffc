import type { RpcError } from "@dt/rpc";

const OWN_CODES = "DT_RAFT_";

/**
 * A rejection of the group is known by its own code, as the README lists it: the error of the answer gets it as `code`. It stays an
 * `RpcError` with all the facts of the answer.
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
