import { ignore, messageOf } from "@dt/codec/internal";
import { withMethod, withoutStack, type RpcError } from "../errors.ts";
import { CallSignals, connectionOf, POOLED, type CallHealth, type Channel } from "./channel.ts";
import { deadlineOf, mayMove, timeUntil, triesOf } from "./failover.ts";
import { MessagePump, sourceOf } from "./message-pump.ts";
import { MessageQueue } from "./message-queue.ts";
import { TypedMessage, decodeTyped, encodeTyped } from "./typed-message.ts";
import {
  hasToWait,
  mayAwaitSuccessor,
  waitForConnection,
  waitForSuccessor,
} from "./wait-for-connection.ts";
import type { ByteWriter } from "@dt/codec";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { Connection } from "../api.ts";
import type { Stream, StreamConsumer, StreamWindow } from "../stream/stream.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";
import type { CalledMethod } from "./unary-call.ts";
import { sending } from "../outgoing/call-parent.ts";

const NO_MESSAGES: StreamWindow = { messages: 0, bytes: 0 };

/** The client side of a call that streams in at least one direction. */
export class StreamCall implements StreamConsumer, CallCompletion {
  /** The caller has cancelled, so buffered responses are discarded. */
  #hasLeft = false;
  /** The streamed responses. Empty for a method with a single response. */
  readonly responses: MessageQueue<unknown>;
  readonly #method: CalledMethod;
  readonly #channel: Channel;
  readonly #options: MethodCallOptions;
  readonly #signals: CallSignals;
  readonly #deadlineMs: number;
  #connection: Connection;
  #health: CallHealth | undefined;
  /** The number of other servers that may still be tried. */
  #triesLeft: number;
  #hasResponse = false;
  /** The request, unless requests are streamed from `#source`. */
  #request: TypedMessage | null = null;
  #source: AsyncIterator<unknown> | null = null;
  #isDrained = false;
  /** Null while the call is between two servers. */
  #stream: Stream | null = null;
  #pump: MessagePump | null = null;
  /** Ends the wait for a connection to another server. */
  #waiting: AbortController | null = null;
  #isOver = false;
  #resolve: (response: unknown) => void = ignore;
  #reject: (error: unknown) => void = ignore;

  /** Throws DT_RPC_NOT_CONNECTED, or DT_RPC_CANCELLED if a signal is already aborted. */
  constructor(method: CalledMethod, channel: Channel, options: MethodCallOptions) {
    this.#method = method;
    this.#channel = channel;
    this.#options = options;
    this.#connection = connectionOf(channel);
    this.#triesLeft = triesOf(channel) - 1;
    this.#deadlineMs = deadlineOf(options.timeoutMs ?? method.timeoutMs);
    this.responses = new MessageQueue(
      (byteCount) => this.#stream?.consumed(1, byteCount),
      () => this.#leave(null),
      method.name,
    );
    this.#signals = new CallSignals(options, (reason) => this.#leave(reason));
    this.#signals.check();
  }

  /** `input` is the request, or an iterable of requests. */
  start(input: unknown): void {
    const { timeoutMs, requestType, requestStream } = this.#method;
    if (requestStream) {
      this.#source = sourceOf(input as AsyncIterable<unknown>);
    } else {
      this.#request = new TypedMessage(requestType, input);
    }
    this.#signals.listen();
    this.#open(this.#options.timeoutMs ?? timeoutMs);
  }

  #open(timeoutMs: number): void {
    const { command, groupId, requestType, responseStream } = this.#method;
    const connection = this.#connection;
    this.#health = POOLED.get(connection);
    const stream = connection.streams.open(
      command,
      groupId,
      timeoutMs,
      encodeRequest,
      this.#request,
      responseStream ? connection.streamWindow : NO_MESSAGES,
      this,
      this,
      sending(this.#options.metadata, this.#options.parent, this.#method.identity),
    );
    // `onFail` has been called, and may have opened another stream.
    if (stream === null) {
      return;
    }
    this.#stream = stream;
    if (this.#isDrained) {
      stream.end();
    } else if (this.#pump !== null) {
      this.#pump.moveTo(stream);
    } else if (this.#source !== null) {
      this.#pump = new MessagePump(this.#source, stream, requestType, {
        onDrained: () => {
          this.#isDrained = true;
          this.#stream?.end();
        },
        onFailed: (cause) => this.#cancel(cause, messageOf(cause)),
      });
      this.#pump.start();
    }
  }

  /** Opens the stream on the next server. Never rejects. */
  async #move(rejection: RpcError): Promise<void> {
    const channel = this.#channel;
    try {
      this.#waiting = new AbortController();
      const options = { ...this.#options, signal: this.#waiting.signal };
      if (this.#triesLeft < 0) {
        await waitForSuccessor(channel, rejection, this.#deadlineMs, options);
      } else if (hasToWait(channel, this.#waits)) {
        await waitForConnection(channel, timeUntil(this.#deadlineMs), options);
      }
      if (!this.#isOver) {
        this.#connection = connectionOf(channel);
        this.#open(timeUntil(this.#deadlineMs));
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  get #waits(): boolean {
    return this.#options.waitForConnection ?? this.#method.waitForConnection;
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
    this.#hasResponse = true;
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
    // A message that was exchanged cannot be repeated on another server.
    const isUnused = !this.#hasResponse && this.#pump?.hasSent !== true;
    const hasOther =
      this.#triesLeft > 0 ||
      (this.#waits && mayAwaitSuccessor(this.#channel, this.#connection, error, this.#triesLeft));
    if (isUnused && hasOther && mayMove(error, this.#deadlineMs)) {
      this.#triesLeft--;
      this.#stream = null;
      void this.#move(error);
    } else {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#isOver) {
      return;
    }
    this.#end();
    if (this.#hasLeft) {
      this.responses.cut();
    }
    this.responses.fail(error);
    this.#reject(error);
  }

  #leave(reason: unknown): void {
    this.#hasLeft = true;
    this.#cancel(reason, null);
  }

  /** `source` is the error of the request iterable, if that is the reason. */
  #cancel(cause: unknown, source: string | null): void {
    if (this.#stream === null) {
      this.#fail(withoutStack({ code: "DT_RPC_CANCELLED", wasSent: false, source }, { cause }));
    } else {
      this.#connection.streams.cancel(this.#stream.id, cause, source);
    }
  }

  #end(): void {
    this.#isOver = true;
    this.#signals.forget();
    this.#waiting?.abort();
    this.#pump?.stop();
  }
}

function encodeRequest(writer: ByteWriter, request: TypedMessage | null): void {
  if (request !== null) {
    encodeTyped(writer, request);
  }
}
