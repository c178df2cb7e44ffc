import { CodecError } from "@dt/codec";
import { is } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import { Status } from "../wire/status.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import type { AsyncHandler, Handler, IncomingRequest } from "../api.ts";

/**
 * A handler that resolves with the body of the reply, and gets a copy of that of the request. It may also answer
 * through `request` itself.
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
 * Answers a request whose handler has failed, unless it was answered before that. A CodecError says that the
 * handler cannot read the body.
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
