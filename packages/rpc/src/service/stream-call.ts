import { encodeNothing, ignore, messageOf } from "@dt/codec/internal";
import { withMethod, withoutStack, type RpcError } from "../errors.ts";
import { CallSignals, connectionOf, POOLED, type CallHealth, type Channel } from "./channel.ts";
import { MessagePump, sourceOf } from "./message-pump.ts";
import { MessageQueue } from "./message-queue.ts";
import { TypedMessage, decodeTyped, encodeTyped } from "./typed-message.ts";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { Connection } from "../api.ts";
import type { Stream, StreamConsumer, StreamWindow } from "../stream/stream.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";
import type { CalledMethod } from "./unary-call.ts";

const NO_MESSAGES: StreamWindow = { messages: 0, bytes: 0 };

/** The client side of a call that streams in at least one direction. */
export class StreamCall implements StreamConsumer, CallCompletion {
  /** The caller has cancelled, so buffered responses are discarded. */
  #hasLeft = false;
  /** The streamed responses. Empty for a method with a single response. */
  readonly responses: MessageQueue<unknown>;
  readonly #method: CalledMethod;
  readonly #connection: Connection;
  readonly #health: CallHealth | undefined;
  readonly #signals: CallSignals;
  #stream: Stream | null = null;
  #pump: MessagePump | null = null;
  #isOver = false;
  #resolve: (response: unknown) => void = ignore;
  #reject: (error: unknown) => void = ignore;

  /** Throws DT_RPC_NOT_CONNECTED, or DT_RPC_CANCELLED if a signal is already aborted. */
  constructor(method: CalledMethod, channel: Channel, options: MethodCallOptions) {
    this.#method = method;
    this.#connection = connectionOf(channel);
    this.#health = POOLED.get(this.#connection);
    this.responses = new MessageQueue(
      (byteCount) => this.#stream?.consumed(1, byteCount),
      () => this.#leave(null),
    );
    this.#signals = new CallSignals(options, (reason) => this.#leave(reason));
    this.#signals.check();
  }

  /** `input` is the request, or an iterable of requests. */
  start(input: unknown, options: MethodCallOptions): void {
    const { command, groupId, timeoutMs, requestType, requestStream, responseStream } =
      this.#method;
    const window = responseStream ? this.#connection.streamWindow : NO_MESSAGES;
    const limitMs = options.timeoutMs ?? timeoutMs;
    const parent = options.parent ?? null;
    const { streams } = this.#connection;
    const source = requestStream ? sourceOf(input as AsyncIterable<unknown>) : null;
    this.#signals.listen();
    if (source === null) {
      const typed = new TypedMessage(requestType, input);
      this.#stream = streams.open(
        command,
        groupId,
        limitMs,
        encodeTyped,
        typed,
        window,
        this,
        this,
        parent,
      );
      return;
    }
    const stream = streams.open(
      command,
      groupId,
      limitMs,
      encodeNothing,
      null,
      window,
      this,
      this,
      parent,
    );
    this.#stream = stream;
    if (stream !== null) {
      this.#pump = new MessagePump(source, stream, requestType, {
        onDrained: () => stream.end(),
        onFailed: (error) => this.#onSourceFailed(stream, error),
      });
      this.#pump.start();
    }
  }

  get commandName(): string | null {
    return this.#method.name;
  }

  /** The result of a method that has a single response. */
  response(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  onMessage(body: Buffer, start: number, end: number): void {
    this.responses.push(decodeTyped(this.#method.responseType, body, start, end), end - start);
  }

  onEnd(): void {
    // Only called at the acceptor. The response ends the acceptor's messages.
  }

  onWritable(): void {
    this.#pump?.resume();
  }

  onAbort(): void {
    // The completion handles every outcome.
  }

  onReply(body: Buffer, start: number, end: number): void {
    const { responseStream, responseType } = this.#method;
    this.#health?.onReply();
    const response = responseStream ? null : decodeTyped(responseType, body, start, end);
    this.#end();
    this.responses.end();
    this.#resolve(response);
  }

  onFail(given: RpcError): void {
    const error = withMethod(given, this.#method.name);
    // A stream can reach its deadline on a healthy server.
    if (error.code !== "DT_RPC_TIMEOUT") {
      this.#health?.onFail(error);
    }
    this.#end();
    if (this.#hasLeft) {
      this.responses.cut();
    }
    this.responses.fail(error);
    this.#reject(error);
  }

  #onSourceFailed({ id }: Stream, cause: unknown): void {
    const source = messageOf(cause);
    this.#connection.streams.cancel(id, cause, source);
  }

  #leave(reason: unknown): void {
    this.#hasLeft = true;
    if (this.#stream !== null) {
      this.#connection.cancel(this.#stream.id, reason);
    } else if (!this.#isOver) {
      this.onFail(withoutStack({ code: "DT_RPC_CANCELLED", wasSent: false }, { cause: reason }));
    }
  }

  #end(): void {
    this.#isOver = true;
    this.#signals.forget();
    this.#pump?.stop();
  }
}
