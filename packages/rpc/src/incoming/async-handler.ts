import { CodecError } from "@dt/codec";
import { is } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import { Status } from "../wire/status.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import type { AsyncHandler, Handler, IncomingRequest } from "../api.ts";

/**
 * Creates a handler from a function that receives a copy of the request body and resolves with the
 * response body. The function may also respond through `request`.
 */
export function asyncHandler(
  fn: (request: IncomingRequest, body: Buffer) => Promise<Uint8Array>,
): Handler {
  checker.check({ "the function": fn }, { "the function": is.func });
  const handler: AsyncHandler = async (request, body, start, end) => {
    const bytes = await fn(request, Buffer.from(body.subarray(start, end)));
    if (!request.isAnswered) {
      request.replyBytes(bytes);
    }
  };
  return handler as Handler;
}

/**
 * Responds to a request whose handler failed, unless it has a response. A CodecError means that the
 * request body is invalid.
 */
export function failRequest(request: IncomingRequest, error: unknown): void {
  if (error instanceof CodecError && !request.isAnswered) {
    request.report(error);
    const code: RequestRejectionCode = "DT_RPC_BAD_REQUEST";
    request.fail(Status.invalid, code, error.message);
  } else {
    request.reject(error);
  }
}
