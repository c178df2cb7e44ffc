// Hot path: per message of a stream. No closures, no promises.
import { encodeNothing, messageOf } from "@dt/codec/internal";
import {
  type CallCompletion,
  type Connection,
  type RpcError,
  type Stream,
  type StreamConsumer,
  type Metadata,
} from "@dt/rpc";
import { HANGING, type GroupRoute } from "../call/client-call.ts";
import type { Link } from "../discovery/link.ts";
import { ping } from "../discovery/ping.ts";
import type { StreamMethod } from "./stream-method.ts";
import { sending, MessagePump, sourceOf } from "@dt/rpc/internal";

export interface AttemptOwner {
  readonly route: GroupRoute;
  readonly takesAnyMember: boolean;
  readonly minSilenceMs: number;
  onMessage(message: unknown, byteCount: number): void;
  /** `error` is null if the node ended the stream normally. */
  onAttemptEnded(attempt: StreamAttempt, error: RpcError | null): void;
}

/** One attempt of a stream on one node. */
export class StreamAttempt implements StreamConsumer, CallCompletion {
  readonly route: GroupRoute;
  readonly takesAnyMember: boolean;
  readonly link: Link;
  readonly connection: Connection;
  readonly startMs: number = performance.now();
  /** The node has shown a sign of life since the stream was opened. */
  isTaken = false;
  /** The number of messages received. */
  received = 0;
  readonly #method: StreamMethod;
  readonly #owner: AttemptOwner;
  #stream: Stream | null = null;
  #pump: MessagePump | null = null;
  #hasEnded = false;

  constructor(method: StreamMethod, link: Link, connection: Connection, owner: AttemptOwner) {
    this.#method = method;
    this.route = owner.route;
    this.takesAnyMember = owner.takesAnyMember;
    this.link = link;
    this.connection = connection;
    this.#owner = owner;
  }

  get commandName(): string | null {
    return this.#method.name;
  }

  /** `request` is a single request or an iterable of them. The node must show a sign of life within `responseMs`. */
  open(groupId: number, request: unknown, responseMs: number, metadata?: Metadata): void {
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
      sending(metadata, null, this.#method.identity),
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
    // Without a ping, an idle stream such as a watch is indistinguishable from an unresponsive node.
    ping(this.connection, responseMs, (isAlive) => {
      this.isTaken ||= isAlive === true || this.received > 0;
      if (isAlive === false && !this.isTaken) {
        this.cancel(HANGING);
      }
    });
  }

  /** See `ClientCall.mayLeave`. */
  mayLeave(lateMs: number, isOverdue: boolean): boolean {
    return isOverdue && lateMs >= this.#owner.minSilenceMs;
  }

  /** Reports that the reader has consumed a message of `byteCount` bytes. */
  consumed(byteCount: number): void {
    this.#stream?.consumed(1, byteCount);
  }

  /** Cancels the stream on both sides. */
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
    // Applies only to the request direction.
  }

  onWritable(): void {
    this.#pump?.resume();
  }

  onAbort(): void {
    // `onFail` handles every abort.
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
