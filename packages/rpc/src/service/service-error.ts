import { decodeMessage, type MessageCodec } from "@dt/codec";
import { Status, errorStatus } from "../wire/status.ts";
import { RAW, TypedMessage } from "./typed-message.ts";
import { RpcError } from "../errors.ts";

/**
 * An error that a handler or method throws to its caller. The caller receives DT_RPC_REMOTE with this
 * status, the code as `remoteCode`, the message, and the detail for `errorDetail`. An invalid status
 * becomes INTERNAL. Any other thrown error reaches the caller as INTERNAL.
 */
export class ServiceError extends Error {
  override readonly name = "ServiceError" as const;
  readonly status: Exclude<Status, 0>;
  /** The code that callers match on, such as "CHAT_ROOM_FULL". */
  readonly code: string;
  readonly detail: TypedMessage | null;

  constructor(status: Exclude<Status, 0>, code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = errorStatus(status);
    this.code = code;
    this.detail = null;
  }

  /**
   * Converts the failure of a call to another service into an error to rethrow. The status, code, message,
   * detail and `mayHaveExecuted` are preserved. For a call without a response, the local error code is used. A
   * ServiceError is returned unchanged. Any other error is thrown again, and becomes INTERNAL.
   */
  static from(error: unknown): ServiceError {
    if (error instanceof ServiceError) {
      return error;
    }
    if (!(error instanceof RpcError)) {
      throw error;
    }
    const { fault, detail } = error;
    if (fault.code === "DT_RPC_REMOTE") {
      const { remoteCode, remoteMessage } = fault;
      const status = errorStatus(fault.status);
      const passedOn = new ServiceError(status, remoteCode ?? "", remoteMessage, { cause: error });
      return detail === null ? passedOn : passedOn.with(RAW, detail);
    }
    const message = `a call to another service got no response: ${error.code}`;
    return new ServiceError(statusWithoutResponse(error), error.code, message, { cause: error });
  }

  /** Attaches a protobuf message of at most 64 KiB as the detail, and returns this error. */
  with<T>(type: MessageCodec<T>, detail: T): this {
    return Object.assign(this, {
      detail: new TypedMessage(type as MessageCodec<unknown>, detail),
    });
  }
}

/** A status that preserves `mayHaveExecuted` for the caller. */
function statusWithoutResponse({ code, mayHaveExecuted }: RpcError): Exclude<Status, 0> {
  if (mayHaveExecuted) {
    return code === "DT_RPC_TIMEOUT" ? Status.timeout : Status.internal;
  }
  return code === "DT_RPC_FLOW_CONTROL" ? Status.flowControl : Status.notReady;
}

/**
 * Decodes the detail of a remote error with this `code`. Returns null for any other error, or if
 * there is no detail. Throws DT_CODEC_MESSAGE if the detail is not a valid `type`.
 */
export function errorDetail<T>(error: unknown, code: string, type: MessageCodec<T>): T | null {
  if (!(error instanceof RpcError) || error.remoteCode !== code || error.detail === null) {
    return null;
  }
  return decodeMessage(type, error.detail, 0, error.detail.length);
}
