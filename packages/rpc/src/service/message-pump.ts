import { ignore } from "@dt/codec/internal";
import { TypedMessage, encodeTyped } from "./typed-message.ts";
import type { MessageCodec } from "@dt/codec";
import type { Stream } from "../stream/stream.ts";
import { RpcError } from "../errors.ts";

/** The outcome of a pump. Unless it is stopped, exactly one method is called. */
export interface PumpEvents {
  /** Every message was sent. */
  onDrained(): void;
  /** The source threw, or yielded a message that cannot be sent. */
  onFailed(error: unknown): void;
  /** Replaces `onFailed` for a message that exceeds the limit. */
  onTooLarge?(error: RpcError, bytes: number, maxBytes: number): void;
}

/**
 * Sends the messages of an async iterable over a stream. The next message is requested only after
 * the previous one was sent, which applies backpressure to the source.
 */
export class MessagePump {
  readonly #iterator: AsyncIterator<unknown>;
  #stream: Stream;
  readonly #codec: MessageCodec<unknown>;
  readonly #events: PumpEvents;
  /** The message that is waiting for credit. */
  #held: TypedMessage | null = null;
  #hasStopped = false;
  /** Whether a message has been sent. */
  hasSent = false;

  constructor(
    source: AsyncIterator<unknown>,
    stream: Stream,
    codec: MessageCodec<unknown>,
    events: PumpEvents,
  ) {
    this.#iterator = source;
    this.#stream = stream;
    this.#codec = codec;
    this.#events = events;
  }

  start(): void {
    this.#ask();
  }

  /** Called when the stream is writable again. */
  resume(): void {
    const held = this.#held;
    if (held !== null) {
      this.#held = null;
      this.#send(held);
    }
  }

  /** Continues on another stream after the first one has ended. */
  moveTo(stream: Stream): void {
    this.#stream = stream;
    this.resume();
  }

  /** Stops sending and closes the source. Later errors of the source are ignored. */
  stop(): void {
    if (this.#hasStopped) {
      return;
    }
    this.#hasStopped = true;
    this.#held = null;
    this.#leave();
  }

  /** Calls `return` on the source. */
  #leave(): void {
    try {
      Promise.resolve(this.#iterator.return?.()).catch(ignore);
    } catch {
      // A synchronous generator runs its `finally` here, and throws if it is currently running.
    }
  }

  #ask(): void {
    let next: Promise<IteratorResult<unknown>>;
    try {
      next = Promise.resolve(this.#iterator.next());
    } catch (error) {
      this.#fail(error);
      return;
    }
    next.then(this.#onNext, this.#onThrown);
  }

  readonly #onNext = (result: IteratorResult<unknown>): void => {
    if (this.#hasStopped) {
      if (result.done !== true) {
        // The source was producing this message when it was closed, and may have missed that.
        this.#leave();
      }
      return;
    }
    if (result.done === true) {
      this.#hasStopped = true;
      this.#events.onDrained();
      return;
    }
    this.#send(new TypedMessage(this.#codec, result.value));
  };

  readonly #onThrown = (error: unknown): void => {
    this.#fail(error);
  };

  #send(typed: TypedMessage): void {
    let wasSent: boolean;
    try {
      wasSent = this.#stream.send(encodeTyped, typed);
    } catch (error) {
      this.#leave();
      if (
        this.#events.onTooLarge &&
        error instanceof RpcError &&
        error.fault.code === "DT_RPC_TOO_LARGE"
      ) {
        this.#hasStopped = true;
        this.#events.onTooLarge(error, error.fault.frameBytes, error.fault.maxFrameBytes);
      }
      this.#fail(error);
      return;
    }
    if (wasSent) {
      this.hasSent = true;
      this.#ask();
    } else {
      this.#held = typed;
    }
  }

  #fail(error: unknown): void {
    if (!this.#hasStopped) {
      this.#hasStopped = true;
      this.#events.onFailed(error);
    }
  }
}

/** Returns the iterator for a pump. Throws if `messages` is not iterable. */
export function sourceOf(
  messages: AsyncIterable<unknown> | Iterable<unknown>,
): AsyncIterator<unknown> {
  return Symbol.asyncIterator in messages
    ? messages[Symbol.asyncIterator]()
    : (messages[Symbol.iterator]() as unknown as AsyncIterator<unknown>);
}
