// Hot path: per message of a stream. No closures, no promises.
import { encodeNothing, messageOf } from "@dt/codec/internal";
import {
  MessagePump,
  PING_COMMAND,
  sourceOf,
  type CallCompletion,
  type Connection,
  type RpcError,
  type Stream,
  type StreamConsumer,
} from "@dt/rpc";
import { HANGING } from "../call/client-call.ts";
import type { Link } from "../discovery/link.ts";
import type { StreamMethod } from "./stream-method.ts";

export interface AttemptOwner {
  onMessage(message: unknown, byteCount: number): void;
  /** Null when the node has ended the stream in good order. */
  onAttemptEnded(attempt: StreamAttempt, error: RpcError | null): void;
}

/** A stream at one node, from its opening to its end or to a break. */
export class StreamAttempt implements StreamConsumer, CallCompletion {
  readonly link: Link;
  readonly connection: Connection;
  readonly startMs: number = performance.now();
  /** The node has shown that it is there since the stream was opened. */
  isTaken = false;
  /** Messages that have arrived. */
  received = 0;
  /** `received` when the node was last looked at. */
  seen = 0;
  readonly #method: StreamMethod;
  readonly #owner: AttemptOwner;
  #stream: Stream | null = null;
  #pump: MessagePump | null = null;
  #hasEnded = false;

  constructor(method: StreamMethod, link: Link, connection: Connection, owner: AttemptOwner) {
    this.#method = method;
    this.link = link;
    this.connection = connection;
    this.#owner = owner;
  }

  get commandName(): string | null {
    return this.#method.name;
  }

  /** `request` is the only one, or an iterable of them. The node must show within `answerMs` that it is there. */
  open(groupId: number, request: unknown, answerMs: number): void {
    const { command, encode, requestType } = this.#method;
    const { streams, streamWindow } = this.connection;
    const source = requestType === null ? null : sourceOf(request as AsyncIterable<unknown>);
    const stream = streams.open(
      command,
      groupId,
      0,
      source === null ? encode : encodeNothing,
      request,
      streamWindow,
      this,
      this,
    );
    this.#stream = stream;
    if (stream === null) {
      return;
    }
    if (source !== null && requestType !== null) {
      this.#pump = new MessagePump(source, stream, requestType, {
        onDrained: () => stream.end(),
        onFailed: (error) => this.#onSourceFailed(stream, error),
      });
      this.#pump.start();
    }
    // What has nothing to say yet, such as a watch, cannot be told from a node that hangs.
    askForLife(this.connection, answerMs, (isAlive) => {
      this.isTaken ||= isAlive || this.received > 0;
      if (!this.isTaken) {
        this.cancel(HANGING);
      }
    });
  }

  /** The reader has taken a message of so many bytes. */
  consumed(byteCount: number): void {
    this.#stream?.consumed(1, byteCount);
  }

  /** Ends the stream, here and at the node. */
  cancel(reason: unknown): void {
    if (this.#stream !== null && !this.#hasEnded) {
      this.connection.cancel(this.#stream.id, reason);
    }
  }

  onMessage(body: Buffer, start: number, end: number): void {
    const message = this.#method.decode(body, start, end);
    this.received++;
    this.#owner.onMessage(message, end - start);
  }

  onEnd(): void {
    // Of the opener's messages only.
  }

  onWritable(): void {
    this.#pump?.resume();
  }

  onAbort(): void {
    // `onFail` hears of every end.
  }

  onReply(): void {
    this.#end(null);
  }

  onFail(error: RpcError): void {
    this.#end(error);
  }

  #end(error: RpcError | null): void {
    this.#hasEnded = true;
    this.#pump?.stop();
    this.#owner.onAttemptEnded(this, error);
  }

  #onSourceFailed({ id }: Stream, cause: unknown): void {
    const source = messageOf(cause);
    this.connection.streams.cancel(id, cause, source);
  }
}

/** Tells whether the node answers within this time. That a connection is lost is told to its streams, not here. */
export function askForLife(
  connection: Connection,
  answerMs: number,
  onKnown: (isAlive: boolean) => void,
): void {
  connection.start(PING_COMMAND, 0, answerMs, encodeNothing, null, {
    onReply: () => onKnown(true),
    onFail: (error) => {
      // One that has waited behind other calls says nothing about the node.
      if (error.code === "DT_RPC_TIMEOUT" && error.mayHaveExecuted) {
        onKnown(false);
      }
    },
  });
}
