import { OptionChecker } from "@dt/codec/internal";
import { RpcError, ServiceError, Status } from "@dt/rpc";
import { RAW } from "@dt/rpc/internal";

/** The same call or method is blocking another node, or has ended one by exceeding `maxBlockMs`. Correct the method or its data. */
export const BLOCKED = "DT_SERVICE_BLOCKED";
/** A statement violated a constraint. */
export const CONSTRAINT = "DT_SERVICE_CONSTRAINT";
/** In a node's log: its replica got another result than the leader. It has stopped, unless the service ignores divergence. The message says how to continue. */
export const DIVERGED = "DT_SERVICE_DIVERGED";
/** The method threw another error. The server logs it. */
export const FAILED = "DT_SERVICE_FAILED";
/** The input is not JSON, or does not match the schema. */
export const INPUT = "DT_SERVICE_INPUT";
/** A live read, `dt service sql` or `dt service export` exceeds a limit, which the message names. */
export const LIMIT = "DT_SERVICE_LIMIT";
/** An HTTP request has no caller, names no exposed method, or has the wrong verb, content type or size. */
export const REQUEST = "DT_SERVICE_REQUEST";
/** A query of `dt service sql` is invalid or not read-only, or the service has no database. */
export const SQL = "DT_SERVICE_SQL";
/** The input has no key, or belongs to another shard, or `--group` of `dt service` is not the group of shard 0. */
export const SHARD = "DT_SERVICE_SHARD";
/** The statements and values of one write exceed 64 MiB. Nothing has changed. */
export const TOO_LARGE = "DT_SERVICE_TOO_LARGE";
/** The replica cannot use its database now, or the node is not ready. */
export const UNAVAILABLE = "DT_SERVICE_UNAVAILABLE";
/** The server lacks the method or the feature, or has not enabled it yet. The message says what to upgrade. */
export const UNSUPPORTED = "DT_SERVICE_UNSUPPORTED";
/** The result is not JSON, or a write to state in memory has returned a new state or stored what a snapshot cannot hold. */
export const VALUE = "DT_SERVICE_VALUE";
/** In a node's log: its data needs another version of the service. The message says how to continue. */
export const VERSION = "DT_SERVICE_VERSION";

export const MAX_MESSAGE_LENGTH = 1000;

/** The error of a call that reached a service: a code that a method passed to `reject`, or one that starts with DT_SERVICE_. */
export class MethodError extends Error {
  override readonly name = "MethodError" as const;
  readonly code: string;
  /** False only if the call has certainly changed nothing. */
  readonly mayHaveExecuted: boolean;
  /** The `data` that the method passed to `reject`, if any. */
  declare readonly data?: unknown;

  constructor(
    code: string,
    message: string,
    options: ErrorOptions & { readonly mayHaveExecuted?: boolean; readonly data?: unknown } = {},
  ) {
    super(`${code}: ${message}`, options);
    this.code = code;
    this.mayHaveExecuted = options.mayHaveExecuted ?? false;
    if (options.data !== undefined) {
      this.data = options.data;
    }
  }
}

/** A failure that is sent to the caller as it is. */
export class Rejection extends ServiceError {
  /** JSON, which the caller receives as the error's detail. */
  readonly data: string | undefined;

  constructor(
    code: string,
    message: string,
    options?: ErrorOptions & { readonly data?: string | undefined },
  ) {
    super(Status.invalid, code, message, options);
    this.data = options?.data;
    if (this.data !== undefined) {
      this.with(RAW, Buffer.from(this.data));
    }
  }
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

export function optionsError(...problems: readonly string[]): RpcError {
  return new RpcError({ code: "DT_RPC_OPTIONS", problems });
}

/** Throws DT_RPC_OPTIONS. */
export const checker: OptionChecker = new OptionChecker((problems) => optionsError(...problems));
