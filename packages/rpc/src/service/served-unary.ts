import { isPromise } from "../util/is-promise.ts";
import { Status } from "../wire/status.ts";
import { ServiceContext } from "./service-context.ts";
import { TypedMessage, decodeTyped, encodeTyped } from "./typed-message.ts";
import type { MessageCodec } from "@dt/codec";
import type { ResponseCode } from "../wire/response-code.ts";
import type { Handler } from "../api.ts";

export type UnaryFunction = (request: unknown, context: ServiceContext) => unknown;

/** The handler of a unary method. */
export function unaryHandler(
  requestType: MessageCodec<unknown>,
  responseType: MessageCodec<unknown>,
  implementation: UnaryFunction,
): Handler {
  return (request, body, start, end) => {
    // A one-way call would count against no limit, and could outlive its connection.
    if (request.stream !== null || request.isOneWay) {
      const code: ResponseCode = "DT_RPC_STREAM_KIND";
      request.fail(Status.invalid, code, "the method is unary");
      return;
    }
    const message = decodeTyped(requestType, body, start, end);
    const context = new ServiceContext(request);
    let result: unknown;
    try {
      result = implementation(message, context);
    } catch (error) {
      // The request is already decoded, so a CodecError here does not mean a bad request.
      context.finish();
      request.reject(error);
      return;
    }
    if (isPromise(result)) {
      new UnaryWait(context, responseType).start(result);
    } else {
      context.finish();
      request.reply(encodeTyped, new TypedMessage(responseType, result));
    }
  };
}

/** Waits for an async unary method. */
class UnaryWait {
  readonly #context: ServiceContext;
  readonly #responseType: MessageCodec<unknown>;

  constructor(context: ServiceContext, responseType: MessageCodec<unknown>) {
    this.#context = context;
    this.#responseType = responseType;
  }

  start(result: PromiseLike<unknown>): void {
    const { request, connection } = this.#context;
    connection.streams.listen(request.seq, this.#context);
    result.then(this.#onDone, this.#onFailed);
  }

  readonly #onDone = (response: unknown): void => {
    if (this.#finish()) {
      this.#context.request.reply(encodeTyped, new TypedMessage(this.#responseType, response));
    }
  };

  readonly #onFailed = (error: unknown): void => {
    const { isCancelled, request } = this.#context;
    if (this.#finish()) {
      request.reject(error);
    } else if (!isCancelled) {
      request.report(error);
    }
  };

  /** Returns whether a response should still be sent. */
  #finish(): boolean {
    const { request, connection, isCancelled } = this.#context;
    this.#context.finish();
    connection.streams.unlisten(request.seq, this.#context);
    if (isCancelled && !request.isAnswered) {
      request.drop();
    }
    return !request.isAnswered;
  }
}
