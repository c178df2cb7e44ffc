import { ServiceError, Status, type IncomingRequest } from "@dt/rpc";
import type { RaftError } from "../../errors.ts";
import { LeaderHint } from "../../gen/raft.ts";
import { encodeLeaderHint } from "../wire/status-codec.ts";

/**
 * Fails a request with a Raft error's code and the matching RPC status. For NOT_LEADER, the detail
 * carries the leader's address.
 */
export function failRequest(request: IncomingRequest, error: RaftError): void {
  const { fault } = error;
  if (fault.code === "DT_RAFT_NOT_LEADER" && fault.leader !== null) {
    request.failWith(Status.notLeader, error.code, error.message, encodeLeaderHint, fault.leader);
    return;
  }
  request.fail(statusOf(error), error.code, error.message);
}

/**
 * Converts a Raft error to the error that a service method should throw, with the same status as
 * `failRequest`. If it ends a stream that another node can continue, the client reopens the stream.
 */
export function asServiceError(error: RaftError): ServiceError {
  const { fault } = error;
  const status = statusOf(error) as Exclude<Status, 0>;
  const rejection = new ServiceError(status, error.code, error.message, { cause: error });
  return fault.code === "DT_RAFT_NOT_LEADER" && fault.leader !== null
    ? rejection.with(LeaderHint, { ...fault.leader })
    : rejection;
}

/** `internal` signals an unknown outcome, after which a client must not retry a write. */
function statusOf(error: RaftError): Status {
  if (error.mayHaveExecuted) {
    return Status.internal;
  }
  switch (error.code) {
    case "DT_RAFT_NOT_LEADER":
      return Status.notLeader;
    case "DT_RAFT_PROPOSALS_FULL":
    case "DT_RAFT_READS_FULL":
      return Status.flowControl;
    case "DT_RAFT_NOT_READY":
      return Status.notReady;
    case "DT_RAFT_NO_SPACE":
    case "DT_RAFT_NO_SNAPSHOTS":
    case "DT_RAFT_COMPACTED":
    case "DT_RAFT_UNSUPPORTED":
    case "DT_RAFT_NO_SESSIONS":
    case "DT_RAFT_SESSION_EXPIRED":
    case "DT_RAFT_SESSION_SEQUENCE":
    case "DT_RAFT_CHANGE_PENDING":
    case "DT_RAFT_TRANSFERRING":
    case "DT_RAFT_TRANSFER_FAILED":
    case "DT_RAFT_MEMBERS_BEHIND":
    case "DT_RAFT_VOTERS_SILENT":
    case "DT_RAFT_CANNOT_CAMPAIGN":
      return Status.denied;
    case "DT_RAFT_TRANSFER_TARGET":
    case "DT_RAFT_OLD_MEMBERS":
    case "DT_RAFT_MEMBERS_INVALID":
    case "DT_RAFT_PREPARE_INDEX":
      return Status.invalid;
    case "DT_RAFT_ENTRY_TOO_LARGE":
      return Status.tooLarge;
    case "DT_RAFT_GROUP_STOPPED":
    case "DT_RAFT_LOG_FAILED":
    case "DT_RAFT_APPLY_FAILED":
    case "DT_RAFT_STORE_FAILED":
      return Status.groupStopped;
    default:
      return Status.internal;
  }
}
