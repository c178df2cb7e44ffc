import { is, OptionChecker } from "@dt/codec/internal";
import { RpcError, ServiceError, Status } from "@dt/rpc";

/** A statement violated a constraint. */
export const CONSTRAINT = "DT_SERVICE_CONSTRAINT";
/** In a node's log: its replica got another result than the leader, and has stopped. The message says how to continue. */
export const DIVERGED = "DT_SERVICE_DIVERGED";
/** The method threw another error. The server logs it. State in memory may have changed. */
export const FAILED = "DT_SERVICE_FAILED";
/** The input is not JSON, or does not match the schema. */
export const INPUT = "DT_SERVICE_INPUT";
/** The input has no key, or belongs to another shard. */
export const SHARD = "DT_SERVICE_SHARD";
/** The statements and values of one write or migration exceed 64 MiB. Nothing has changed. */
export const TOO_LARGE = "DT_SERVICE_TOO_LARGE";
/** The replica cannot use its database now, or the node is not ready. */
export const UNAVAILABLE = "DT_SERVICE_UNAVAILABLE";
/** The server lacks the method, or has not enabled it yet. The message names the nodes to upgrade. */
export const UNSUPPORTED = "DT_SERVICE_UNSUPPORTED";
/** The result is not JSON. State in memory may have changed. */
export const VALUE = "DT_SERVICE_VALUE";
/** In a node's log: its data needs another version of the service. The message says how to continue. */
export const VERSION = "DT_SERVICE_VERSION";

export const MAX_MESSAGE_LENGTH = 1000;
const CODE = is.matching(
  "up to 64 letters, digits and underscores that do not start with DT_",
  (code) => typeof code === "string" && /^(?!DT_)\w{1,64}$/u.test(code),
);

/** The error of a call that reached a service: a code that a method passed to `reject`, or one that starts with DT_SERVICE_. */
export class MethodError extends Error {
  override readonly name = "MethodError" as const;
  readonly code: string;
  /** False only if the call has certainly changed nothing. */
  readonly mayHaveExecuted: boolean;

  constructor(
    code: string,
    message: string,
    options: ErrorOptions & { readonly mayHaveExecuted?: boolean } = {},
  ) {
    super(`${code}: ${message}`, options);
    this.code = code;
    this.mayHaveExecuted = options.mayHaveExecuted ?? false;
  }
}

/** A failure that is sent to the caller as it is. */
export class Rejection extends ServiceError {
  constructor(code: string, message: string, options?: ErrorOptions) {
    super(Status.invalid, code, message, options);
  }
}

/**
 * Creates the error with which a method rejects its call: `throw reject("SEAT_TAKEN")`. The caller gets a `MethodError` with
 * this `code`. A code has up to 64 letters, digits and underscores, and must not start with DT_. The message is cut at 1,000 characters.
 */
export function reject(code: string, message: string = "the call was rejected"): Error {
  checker.check({ code, message }, { code: CODE, message: is.string });
  return new Rejection(code, message.slice(0, MAX_MESSAGE_LENGTH));
}

/** Converts what a method threw. The caller never sees the message of an unexpected error, which may contain secrets. */
export function asRejection(error: unknown, method: string): ServiceError {
  return error instanceof Rejection || (error instanceof ServiceError && error.code === UNAVAILABLE)
    ? error
    : new Rejection(FAILED, `${method} threw an error; see the server's log`, { cause: error });
}

/** Whether the failure is a bug in the method, which may have run in part. */
export function isUnexpected(code: string): boolean {
  return code === FAILED || code === VALUE;
}

/** Throws DT_RPC_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new RpcError({ code: "DT_RPC_OPTIONS", problems }),
);
