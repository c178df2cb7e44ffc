import { Stream, type StreamHost, type StreamConsumer, type StreamWindow } from "./stream.ts";
import { StreamSide } from "./stream-frames.ts";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { RpcError } from "../errors.ts";

interface Host extends StreamHost {
  forgetOpened(seq: number): void;
}

/** The opener's side of a stream. It wraps the caller's completion. */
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
      throw new Error("the stream has not started yet");
    }
    return this.#stream;
  }

  get commandName(): string | null {
    return this.#completion.commandName ?? null;
  }

  /** Called once the request with this `seq` is sent or queued. */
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
    // Null if the call failed before it started.
    if (stream !== null) {
      stream.finish();
      this.#streams.forgetOpened(stream.id);
    }
  }
}
