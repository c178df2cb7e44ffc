import { Status, type RpcError } from "@dt/rpc";
import type { RaftFault } from "../../errors.ts";

/** Codes meaning that this node can no longer serve the call, but another member may. */
const GONE_CODES: ReadonlySet<string> = new Set<RaftFault["code"]>([
  "DT_RAFT_LEADERSHIP_LOST",
  "DT_RAFT_GROUP_STOPPED",
  "DT_RAFT_LOG_FAILED",
]);

/** Codes for requests that the group rejected without evaluating them. */
const UNSEEN_CODES: ReadonlySet<string> = new Set<RaftFault["code"]>([
  "DT_RAFT_PROPOSALS_FULL",
  "DT_RAFT_READS_FULL",
  "DT_RAFT_ENTRY_TOO_LARGE",
  "DT_RAFT_NO_SPACE",
  "DT_RAFT_UNSUPPORTED",
  "DT_RAFT_NO_SESSIONS",
  "DT_RAFT_SESSION_EXPIRED",
  "DT_RAFT_SESSION_SEQUENCE",
]);

/** Whether the failure concerns the node or the connection rather than the request. */
export function isWorthAnotherNode(error: RpcError): boolean {
  switch (error.code) {
    case "DT_RPC_CONNECTION_LOST":
    case "DT_RPC_CLOSED":
    case "DT_RPC_STOPPING":
    case "DT_RPC_NOT_CONNECTED":
    case "DT_RPC_CONNECT":
    case "DT_RPC_CONNECT_TIMEOUT":
    case "DT_RPC_SOCKET":
    case "DT_RPC_HANDSHAKE_TIMEOUT":
    case "DT_RPC_PEER_SILENT":
    case "DT_RPC_SLOW_PEER":
      return true;
    case "DT_RPC_REMOTE":
      return isNodeStatus(error);
    default:
      return false;
  }
}

/** Whether the node had no memory for the response. It delays the next attempt until it has. */
export function isResponseDropped(error: RpcError): boolean {
  return error.remoteCode === "DT_RPC_REPLY_DROPPED";
}

/** Whether a node has rejected the client's login. A client that keeps trying a wrong password is also throttled. */
export function isLoginRejection({ remoteCode }: RpcError): boolean {
  return remoteCode === "DT_RPC_UNAUTHENTICATED" || remoteCode === "DT_RPC_LOGIN_LIMIT";
}

/** Whether the node has rejected an attempt of a session call, because it cannot tell what became of an earlier one. */
export function isUnsafeRetry({ remoteCode }: RpcError): boolean {
  return remoteCode === "DT_RAFT_RETRY_UNSAFE";
}

/** Whether the attempt timed out. */
export function isLate(error: RpcError): boolean {
  return error.code === "DT_RPC_TIMEOUT" || error.status === Status.timeout;
}

/** Whether a stream that ended with this error can be reopened, on this node or another. */
export function isWorthReopening(error: RpcError): boolean {
  return (
    isWorthAnotherNode(error) ||
    isLate(error) ||
    error.status === Status.notLeader ||
    error.code === "DT_RPC_FLOW_CONTROL" ||
    // The stream limit is per connection and clears only when other streams end, so report it to the caller.
    (error.status === Status.flowControl && error.remoteCode !== "DT_RPC_TOO_MANY_STREAMS")
  );
}

function isNodeStatus(error: RpcError): boolean {
  switch (error.status) {
    case Status.notReady:
    case Status.stopping:
    case Status.groupNotFound:
    case Status.groupStopped:
      return true;
    default:
      return error.remoteCode !== null && GONE_CODES.has(error.remoteCode);
  }
}

/**
 * Whether the failure leaves the outcome of an earlier attempt unknown, because it occurred locally
 * or before the request was evaluated. Any other failure is a definitive response.
 */
export function isUnseen({ status, remoteCode }: RpcError): boolean {
  return (
    status === null ||
    status === Status.flowControl ||
    (remoteCode !== null && (remoteCode.startsWith("DT_RPC_") || UNSEEN_CODES.has(remoteCode)))
  );
}
