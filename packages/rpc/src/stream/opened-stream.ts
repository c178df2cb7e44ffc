import { Stream, type StreamHost, type StreamConsumer, type StreamWindow } from "./stream.ts";
import { StreamSide } from "./stream-frames.ts";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { RpcError } from "../errors.ts";

interface Host extends StreamHost {
  forgetOpened(seq: number): void;
}

/** A stream of the side that has opened it: stands between its call and the caller's completion. */
export class OpenedStream implements CallCompletion {
  readonly #streams: Host;
  readonly #window: StreamWindow;
  readonly #consumer: StreamConsumer;
  readonly #completion: CallCompletion;
  #stream: Stream | null = null;

  constructor(
    streams: Host,
    window: StreamWindow,
    consumer: StreamConsumer,
    completion: CallCompletion,
  ) {
    this.#streams = streams;
    this.#window = window;
    this.#consumer = consumer;
    this.#completion = completion;
  }

  get stream(): Stream {
    if (this.#stream === null) {
      throw new Error("a stream is used before it has begun");
    }
    return this.#stream;
  }

  get commandName(): string | null {
    return this.#completion.commandName ?? null;
  }

  /** The request has the number `seq` and was sent, or waits to be. */
  begin(seq: number): Stream {
    const { opener } = StreamSide;
    this.#stream = new Stream(this.#streams, seq, opener, this.#window, this.#consumer);
    return this.#stream;
  }

  onReply(body: Buffer, start: number, end: number): unknown {
    this.#finish();
    return this.#completion.onReply(body, start, end);
  }

  onFail(error: RpcError): unknown {
    this.#finish();
    return this.#completion.onFail(error);
  }

  #finish(): void {
    const stream = this.#stream;
    // Null when the call has failed before it began.
    if (stream !== null) {
      stream.finish();
      this.#streams.forgetOpened(stream.id);
    }
  }
}
