import { decodeMessage, type MessageCodec } from "@dt/codec";
import { Status, errorStatus } from "../wire/status.ts";
import { RAW, TypedMessage } from "./typed-message.ts";
import { RpcError } from "../errors.ts";

/**
 * Throw it in the implementation of a method: the caller gets an RpcError DT_RPC_REMOTE with this
 * status (INTERNAL for what is none of an error), this code as its `remoteCode`, the message, and the detail for `errorDetail` to read. What
 * else an implementation throws is INTERNAL for its caller.
 */
export class ServiceError extends Error {
  override readonly name = "ServiceError" as const;
  readonly status: Exclude<Status, 0>;
  /** What callers match on, such as "CHAT_ROOM_FULL". */
  readonly code: string;
  readonly detail: TypedMessage | null;

  constructor(status: Exclude<Status, 0>, code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = errorStatus(status);
    this.code = code;
    this.detail = null;
  }

  /**
   * The error to throw when a call of this implementation to another service has failed: its caller reads the same
   * status, code, message and detail, and whether that call may have been executed. Of a call that had no answer it
   * reads the code. A ServiceError stays as it is; what is no error of a call is thrown on, and so is INTERNAL.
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
    const message = `a call to another service had no answer: ${error.code}`;
    return new ServiceError(statusWithoutAnswer(error), error.code, message, { cause: error });
  }

  /** The same error with a message of the .proto file as its detail, of at most 64 KiB. */
  with<T>(type: MessageCodec<T>, detail: T): this {
    return Object.assign(this, {
      detail: new TypedMessage(type as MessageCodec<unknown>, detail),
    });
  }
}

/** One of which a caller reads the same `mayHaveExecuted`. */
function statusWithoutAnswer({ code, mayHaveExecuted }: RpcError): Exclude<Status, 0> {
  if (mayHaveExecuted) {
    return code === "DT_RPC_TIMEOUT" ? Status.timeout : Status.internal;
  }
  return code === "DT_RPC_FLOW_CONTROL" ? Status.flowControl : Status.notReady;
}

/**
 * The detail of the error `code`, as the message of this type; null for every other error, and for
 * one without a detail. Throws DT_CODEC_MESSAGE when the detail is no such message.
 */
export function errorDetail<T>(error: unknown, code: string, type: MessageCodec<T>): T | null {
  if (!(error instanceof RpcError) || error.remoteCode !== code || error.detail === null) {
    return null;
  }
  return decodeMessage(type, error.detail, 0, error.detail.length);
}
