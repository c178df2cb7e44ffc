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
  const code = (error instanceof RpcError ? error.remoteCode : null) ?? errorCodeOf(error);
  const { mayHaveExecuted = true } = error as { readonly mayHaveExecuted?: boolean };
  const status = statusOf(error, code);
  const message = publicMessage(error, code, status);
  const data = error instanceof MethodError ? error.data : undefined;
  return { status, body: { code, message, mayHaveExecuted, data } };
}

function statusOf(error: unknown, code: string): number {
  if (error instanceof RequestError) {
    return error.status;
  }
  if (error instanceof MethodError && !code.startsWith("DT_")) {
    return REJECTED_STATUS;
  }
  return isUnexpected(code) ? 500 : (STATUSES.get(code) ?? UNAVAILABLE_STATUS);
}

function publicMessage(error: unknown, code: string, status: number): string {
  if (error instanceof MethodError && status !== UNAVAILABLE_STATUS) {
    return error.message.slice(`${code}: `.length);
  }
  const ofStatus = code === "DT_RAFT_CANCELLED" ? undefined : MESSAGES.get(status);
  return ofStatus ?? "the call failed";
}
