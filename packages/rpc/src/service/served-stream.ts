import { encodeNothing, ignore } from "@dt/codec/internal";
import { isPromise } from "../util/is-promise.ts";
import { MessagePump, sourceOf } from "./message-pump.ts";
import { MessageQueue } from "./message-queue.ts";
import { ServiceContext } from "./service-context.ts";
import { TypedMessage, decodeTyped, encodeTyped } from "./typed-message.ts";
import type { MessageCodec } from "@dt/codec";
import type { Handler, IncomingRequest } from "../api.ts";
import type { RpcError } from "../errors.ts";
import type { AcceptedStream } from "../stream/accepted-stream.ts";
import type { StreamConsumer, StreamWindow } from "../stream/stream.ts";
import { Status } from "../wire/status.ts";
import { ServiceError } from "./service-error.ts";

/** A method that streams in at least one direction, with its types erased. */
export interface StreamMethod {
  readonly requestType: MessageCodec<unknown>;
  readonly requestStream: boolean;
  readonly responseType: MessageCodec<unknown>;
  readonly responseStream: boolean;
  readonly implementation: (input: unknown, context: ServiceContext) => unknown;
}

const NO_MESSAGES: StreamWindow = { messages: 0, bytes: 0 };

/** The handler of a method that streams in at least one direction. */
export function streamHandler(method: StreamMethod): Handler {
  return (request, body, start, end) => {
    const window = method.requestStream ? request.connection.streamWindow : NO_MESSAGES;
    // Decode first, so that an invalid request is rejected before a stream exists.
    const message = method.requestStream ? null : decodeTyped(method.requestType, body, start, end);
    const served = new ServedStream(method, request);
    const accepted = request.connection.streams.accept(request, window, served);
    if (accepted !== null) {
      served.start(accepted, message);
    }
  };
}

/** Connects one call of a streaming method to its implementation. */
class ServedStream implements StreamConsumer {
  readonly #method: StreamMethod;
  readonly #context: ServiceContext;
  readonly #requests: MessageQueue<unknown>;
  #accepted: AcceptedStream | null = null;
  #pump: MessagePump | null = null;

  constructor(method: StreamMethod, request: IncomingRequest) {
    this.#method = method;
    // A generator continues in the async context of its caller, which would be that of the socket.
    const { scope } = request;
    if (scope) {
      this.onWritable = scope.bind(this.onWritable.bind(this));
      this.onAbort = scope.bind(this.onAbort.bind(this));
    }
    this.#context = new ServiceContext(request);
    this.#requests = new MessageQueue(
      (byteCount) => this.#accepted?.stream.consumed(1, byteCount),
      ignore,
    );
  }

  /** `message` is the request, unless requests are streamed. */
  start(accepted: AcceptedStream, message: unknown): void {
    this.#accepted = accepted;
    const { implementation, requestStream, responseStream } = this.#method;
    try {
      const result = implementation(requestStream ? this.#requests : message, this.#context);
      if (!responseStream) {
        Promise.resolve(result).then(this.#onResponse, this.#onThrown);
      } else if (isPromise(result)) {
        result.then(this.#onSource, this.#onThrown);
      } else {
        this.#onSource(result);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Called with the iterable that the implementation returned. */
  readonly #onSource = (messages: unknown): void => {
    const accepted = this.#accepted;
    if (accepted === null) {
      return;
    }
    try {
      const source = sourceOf(messages as AsyncIterable<unknown>);
      this.#pump = new MessagePump(source, accepted.stream, this.#method.responseType, {
        onDrained: () => this.#succeed(),
        onFailed: (error) => this.#fail(error),
        onTooLarge: (error, bytes, maxBytes) => {
          const message = `a stream message has ${bytes} bytes, and the limit is ${maxBytes}; see the caller's streamWindowBytes and maxFrameBytes`;
          this.#context.request.report(error);
          this.#fail(new ServiceError(Status.internal, "DT_RPC_HANDLER_FAILED", message));
        },
      });
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (accepted.stream.isOver) {
      this.#pump.stop();
    } else {
      this.#pump.start();
    }
  };

  onMessage(body: Buffer, start: number, end: number): void {
    this.#requests.push(decodeTyped(this.#method.requestType, body, start, end), end - start);
  }

  onEnd(): void {
    this.#requests.end();
  }

  onWritable(): void {
    this.#pump?.resume();
  }

  onAbort(error: RpcError): void {
    this.#pump?.stop();
    if (error.code === "DT_RPC_CANCELLED") {
      this.#requests.cut();
    }
    this.#requests.fail(error);
    this.#context.onCancel(error);
    this.#context.finish();
  }

  readonly #onResponse = (response: unknown): void => {
    this.#end();
    this.#accepted?.reply(encodeTyped, new TypedMessage(this.#method.responseType, response));
  };

  readonly #onThrown = (error: unknown): void => {
    this.#fail(error);
  };

  #succeed(): void {
    this.#end();
    this.#accepted?.reply(encodeNothing, null);
  }

  #fail(error: unknown): void {
    this.#end();
    this.#accepted?.reject(error);
  }

  /** The implementation has finished. Further messages from the caller are discarded. */
  #end(): void {
    this.#context.finish();
    void this.#requests.return();
  }
}
