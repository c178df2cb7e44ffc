import { errorCodeOf } from "@dt/codec/internal";
import { RpcError } from "@dt/rpc";
import {
  CONSTRAINT,
  INPUT,
  isUnexpected,
  LIMIT,
  MethodError,
  REQUEST,
  SHARD,
  TOO_LARGE,
  UNSUPPORTED,
} from "../errors.ts";

/** The status with which a client may try again. */
export const UNAVAILABLE_STATUS = 503;
const REJECTED_STATUS = 422;
const STATUSES: ReadonlyMap<string, number> = new Map([
  [INPUT, 400],
  [SHARD, 400],
  ["DT_RPC_DENIED", 403],
  [TOO_LARGE, 413],
  ["DT_RAFT_ENTRY_TOO_LARGE", 413],
  [CONSTRAINT, REJECTED_STATUS],
  [LIMIT, 429],
  ["DT_RPC_TOO_MANY_STREAMS", 429],
  ["DT_RPC_OPTIONS", 500],
  [UNSUPPORTED, 501],
]);
/** The messages of dt's lower layers name nodes and logins, so these replace them. */
const MESSAGES: ReadonlyMap<number, string> = new Map([
  [403, "the call is not permitted"],
  [413, "the input is too large"],
  [429, "there are too many live reads"],
  [UNAVAILABLE_STATUS, "the service is unavailable"],
]);

/** A request that does not reach the service. */
export class RequestError extends MethodError {
  readonly status: number;

  constructor(status: number, message: string) {
    super(REQUEST, message);
    this.status = status;
  }
}

/** The status and the JSON of a failure. */
export function describeFailure(error: unknown): {
  readonly status: number;
  readonly body: object;
} {
  const code = (error instanceof RpcError ? error.remoteCode : null) ?? errorCodeOf(error) ?? "";
  const { mayHaveExecuted = true } = error as { readonly mayHaveExecuted?: boolean };
  const isOwn = error instanceof MethodError;
  const other = isOwn && !code.startsWith("DT_") ? REJECTED_STATUS : UNAVAILABLE_STATUS;
  const ofCode = isUnexpected(code) ? 500 : (STATUSES.get(code) ?? other);
  const status = error instanceof RequestError ? error.status : ofCode;
  const message =
    isOwn && status !== UNAVAILABLE_STATUS
      ? error.message.slice(code.length + 2)
      : ((code === "DT_RAFT_CANCELLED" ? null : MESSAGES.get(status)) ?? "the call failed");
  return { status, body: { code, message, mayHaveExecuted, data: isOwn ? error.data : undefined } };
}
