import { CommandTable, type Handler, type IncomingRequest, ServiceError, Status } from "@dt/rpc";
import { ERROR_RESPONSES } from "@dt/rpc/internal";
import {
  countingWrites,
  currentWrites,
  overlapsSharedWrite,
  PROMISE_FAILURES,
} from "../../node/promises/handler-writes.ts";
import { isSessionCall, mayBeInOtherWrite } from "../../node/sessions/session-call.ts";
import { asServiceError } from "../handlers/request-failure.ts";

const FIRST_APPLICATION_COMMAND = 256;

/** The commands of a group. Their handlers can leave the errors of the group's promises uncaught. */
export class GroupCommands extends CommandTable {
  constructor() {
    super();
    ERROR_RESPONSES.add(responseTo);
  }

  override find(command: number): Handler | null {
    const handler = super.find(command);
    return handler === null || command < FIRST_APPLICATION_COMMAND
      ? handler
      : countingWrites(handler);
  }
}

function responseTo(thrown: unknown, request: IncomingRequest): ServiceError | null {
  const failure = PROMISE_FAILURES.get(thrown as object);
  if (failure?.group.groupId !== request.groupId) {
    return null;
  }
  const { error, group } = failure;
  // A queue may have run the failed operation outside its handler.
  const writes = currentWrites().request === request ? currentWrites() : failure.writes;
  const isShared = overlapsSharedWrite(group, writes);
  if (writes.count === 0 && ((isShared && isSessionCall()) || mayBeInOtherWrite())) {
    // That write is outside the call's session, so the client must not retry.
    return new ServiceError(Status.internal, "DT_RAFT_OUTCOME_UNKNOWN", error.message);
  }
  const code = error.code === "DT_RAFT_NOT_LEADER" ? "DT_RAFT_LEADERSHIP_LOST" : error.code;
  return writes.count === 0 && !isShared
    ? asServiceError(error)
    : new ServiceError(Status.internal, code, error.message);
}
