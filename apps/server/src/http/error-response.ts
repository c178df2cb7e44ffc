import { ServerError } from "@dt/cluster";
import { KvError } from "@dt/kv";
import { MqError } from "@dt/mq";
import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { HttpError } from "./http-error.ts";
import { boundedMessage, jsonResponse, type JsonResponse } from "./response.ts";

/** An internal error occurred. See the node's log. Status: 500. */
const FAILED = "DT_HTTP_FAILED";

/** HTTP statuses of the cluster errors that do not mean "retry later". */
const STATUSES: Readonly<Record<string, number>> = {
  DT_KV_KEY_EMPTY_SEGMENT: 400,
  DT_KV_KEY_TOO_LONG: 400,
  DT_KV_KEY_UTF8: 400,
  DT_KV_REQUEST_MALFORMED: 400,
  DT_KV_IS_ROOT: 400,
  DT_KV_KEY_WRITTEN_TWICE: 400,
  DT_KV_TOO_MANY_OPERATIONS: 400,
  DT_KV_LEASE_TTL: 400,
  DT_KV_FUTURE_REVISION: 400,
  DT_KV_DENIED: 403,
  DT_KV_IS_DIRECTORY: 409,
  DT_KV_NOT_DIRECTORY: 409,
  DT_KV_NOT_EMPTY: 409,
  DT_KV_PARENT_IS_VALUE: 409,
  DT_KV_KEY_UNKNOWN: 409,
  DT_KV_LEASE_UNKNOWN: 409,
  DT_KV_LEASE_EXISTS: 409,
  DT_RAFT_MEMBERS_INVALID: 409,
  DT_KV_COMPACTED: 410,
  DT_KV_BATCH_TOO_LARGE: 413,
  DT_KV_VALUE_TOO_LARGE: 413,
  DT_KV_ANSWER_TOO_LARGE: 413,
  DT_RAFT_ENTRY_TOO_LARGE: 413,
  DT_RPC_TOO_LARGE: 413,
  DT_KV_UNKNOWN_COMMAND: 501,
  DT_KV_BAD_REPLY: 502,
  DT_KV_QUOTA: 507,
  DT_KV_STORE_FULL: 507,
  DT_RAFT_NO_SPACE: 507,
  DT_MQ_TOPIC_UNKNOWN: 404,
};
/** The request conflicts with the state of the queue or the cluster. */
const CONFLICT = 409;
const UNAVAILABLE = 503;
const GATEWAY_TIMEOUT = 504;

/** Converts an error to a response. An unexpected error is reported, and its details are not sent to the client. */
export function failureOf(
  error: unknown,
  isRead: boolean,
  report: (error: unknown) => void,
): JsonResponse {
  if (error instanceof HttpError) {
    return error.toResponse();
  }
  if (error instanceof ServerError && error.fault.code === "DT_SERVER_NOT_READY") {
    return new HttpError("DT_HTTP_STARTING", error.fault.reason).toResponse();
  }
  if (error instanceof KvError || error instanceof RaftError || error instanceof RpcError) {
    const { code, message } = nameOf(error);
    const mayHaveExecuted = !isRead && error.mayHaveExecuted;
    const status = STATUSES[code] ?? (error.mayHaveExecuted ? GATEWAY_TIMEOUT : UNAVAILABLE);
    const { oldestRevision } = { oldestRevision: undefined, ...error.fault };
    return jsonResponse(
      status,
      { code, message, mayHaveExecuted, oldestRevision },
      status === UNAVAILABLE ? { "Retry-After": "1" } : {},
    );
  }
  if (error instanceof MqError || error instanceof ServerError) {
    const { code } = error;
    const mayHaveExecuted =
      !isRead &&
      (error instanceof MqError
        ? error.mayHaveExecuted
        : code === "DT_SERVER_GROUP_PENDING" || code === "DT_SERVER_DRAIN_PENDING");
    const message = withoutCode(code, error.message);
    return jsonResponse(STATUSES[code] ?? CONFLICT, { code, message, mayHaveExecuted });
  }
  report(error);
  const message = "internal error; see the node's log";
  return jsonResponse(500, { code: FAILED, message, mayHaveExecuted: !isRead });
}

/** Returns the cluster's code and message, unwrapping a remote error from its RPC error. */
function nameOf(error: KvError | RaftError | RpcError): {
  readonly code: string;
  readonly message: string;
} {
  const { fault } = error;
  const isRemote = fault.code === "DT_RPC_REMOTE" || fault.code === "DT_RPC_REFUSED";
  const code = (isRemote ? fault.remoteCode : null) ?? error.code;
  const message = isRemote ? fault.remoteMessage : error.message;
  return { code, message: withoutCode(code, message) };
}

function withoutCode(code: string, message: string): string {
  return boundedMessage(message.startsWith(`${code}: `) ? message.slice(code.length + 2) : message);
}
