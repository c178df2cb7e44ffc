// The public types that refer to each other: a connection has handlers, a handler receives a request, and a
// request has a connection. The implementing classes depend on this file and not on each other.
import type { AsyncResource } from "node:async_hooks";
import type { Encode, CallCompletion, Decode } from "./outgoing/call-completion.ts";
import type { MethodCallOptions } from "./outgoing/call-options.ts";
import type { CallParent } from "./outgoing/call-parent.ts";
import type { Callback } from "./util/callback.ts";
import type { RpcError } from "./errors.ts";
import type { StreamOpening } from "./wire/extension.ts";
import type { PeerInfo } from "./handshake/peer.ts";
import type { Status } from "./wire/status.ts";
import type { StreamWindow } from "./stream/stream.ts";
import type { Streams } from "./stream/streams.ts";
import type { Metadata } from "./wire/metadata.ts";

/**
 * An established connection, created by RpcServer or RpcClient. It is symmetric: both sides can
 * make calls, send one-way messages and respond.
 */
export interface Connection {
  readonly peer: PeerInfo;
  /** Application data attached to this connection. */
  context: unknown;
  /** The local handlers for requests that have no group id. */
  readonly commands: CommandTable;
  /** Whether the connection accepts new calls. */
  readonly isOpen: boolean;
  /** The default receive window of a stream, from the options. */
  readonly streamWindow: StreamWindow;
  /** The streams of this connection. */
  readonly streams: Streams;
  /** Buffered bytes that the peer has not read yet. */
  readonly bufferedBytes: number;
  /** The number of outgoing calls that have not completed. */
  readonly pendingCalls: number;
  /** When a frame, or a large part of one, last arrived, in performance.now() time. @internal */
  readonly receivedMs?: number;
  /** The number of incoming requests that have no response yet. */
  readonly inFlightRequests: number;
  /**
   * Whether the peer may send this command to this group (0 for no group). Requests are authorized
   * before they reach their handler, so only a handler that runs another command on the caller's
   * behalf needs this. Returns false if `authorize` is async; use `allowsLater` then.
   */
  allows(command: number, groupId: number): boolean;
  /**
   * Like `allows`, but returns a promise if `authorize` is async. Promises settle in call order. A ServiceError
   * thrown by `authorize` is rethrown, and becomes the response unless the handler catches it.
   */
  allowsLater(command: number, groupId: number): boolean | Promise<boolean>;
  /**
   * Calls the peer. `groupId` 0 means no group, and `timeoutMs` 0 means no deadline. Rejects with an RpcError.
   *
   * Do not modify `argument` until the promise settles, because a call that waits for flow control encodes it later.
   * With a `parent`, such as an IncomingRequest, the call inherits the parent's remaining time and trace context.
   */
  call<A, T>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    parent?: CallParent | null,
  ): Promise<T>;
  /**
   * Like `call`, without codecs: sends bytes or a string and resolves with the response bytes.
   * Rejects with an RpcError.
   */
  request(command: number, body?: Uint8Array | string, options?: RequestOptions): Promise<Buffer>;
  /**
   * Like `call`, without a promise. `completion` may be called synchronously. Returns an id for
   * `cancel`, or 0 if the call has already completed.
   */
  start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent?: CallParent | null,
  ): number;
  /** Like `start`. With an `opening`, the request opens a stream. Used by `Streams`. */
  startExtended<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null,
    opening: StreamOpening | null,
  ): number;
  /**
   * Cancels a call by the id that `start` returned, and notifies the peer. The call fails with
   * DT_RPC_CANCELLED and `reason` as the cause. Does nothing if the call has completed.
   */
  cancel(call: number, reason: unknown): void;
  /**
   * Cancels every call whose completion matches `isMeant`. Works only without call interceptors,
   * because they wrap the completion.
   */
  cancelEach(isMeant: (completion: CallCompletion) => boolean, reason: unknown): void;
  /**
   * Sends a message that has no response. Returns false and sends nothing if the connection is not open, if the
   * send buffer is full, or if the message has a group id and the peer does not support groups. Throws the error
   * of `encode`, DT_RPC_TOO_LARGE, or a RangeError for an invalid command or group id.
   */
  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean;
  /**
   * Aborted when this side starts to close the connection, for example when its RpcServer closes.
   * Long-lived streams should then end within `drainMs`.
   */
  readonly stopping: AbortSignal;
  /** Adds a listener that is called when the send buffer has room again after `oneWay` returned false. */
  onWritable(listener: Callback<[]>): void;
  /** Adds a listener that is called once the connection has closed. */
  onClose(listener: Callback<Parameters<CloseListener>>): void;
  /**
   * Adds a listener for one-way messages that reached no handler. If it throws, the connection
   * closes with DT_RPC_LISTENER.
   */
  onNack(listener: Callback<Parameters<NackListener>>): void;
  /**
   * Closes gracefully: rejects new calls and requests, notifies the peer, waits up to `drainMs` for those in flight
   * and for the peer to leave, and flushes the send buffer. Remaining calls fail with DT_RPC_CLOSED.
   */
  close(options?: CloseOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  /** Closes the connection with DT_RPC_LISTENER after an application listener has failed. */
  readonly onListenerFailed: (cause: unknown) => void;
  /** Closes immediately. Calls fail with DT_RPC_CONNECTION_LOST and `error` as the cause. */
  destroy(error: RpcError): void;
}

/** Options of one `request` call. */
export interface RequestOptions extends MethodCallOptions {
  /** The target group, or 0 for none. Default: 0. */
  readonly groupId?: number;
}

/** Options of `close` on a connection, client, pool or server. */
export interface CloseOptions {
  /**
   * Milliseconds to wait for calls and requests in flight. Infinity means 24 days, and NaN is a RangeError.
   * `close` completes at most one second later, and leaves no socket or timer behind. The peer gives its
   * own calls in flight one minute. Default: 0.
   */
  readonly drainMs?: number;
}

/** Called when a connection has closed. `error` is null after a graceful close by either side. */
export type CloseListener = (error: RpcError | null) => void;

/** Called when the peer reports that a one-way message reached no handler. */
export type NackListener = (groupId: number, status: Status, command: number) => void;

/** Handlers by command number. The table may be changed while it serves requests. */
export interface CommandTable {
  /**
   * Encodes a note, such as the responding node, that is attached to successful responses if the
   * caller asks for it (`ASKS_NOTE`). Null for no note.
   */
  note: Encode<IncomingRequest> | null;
  /**
   * Registers a handler. `command` must be 16 to 65535 and not yet registered. `name` labels the
   * command in logs, metrics and spans.
   */
  on(command: number, handler: Handler | AsyncHandler, name?: string | null): this;
  /** Like `on`, for a method whose command is derived from its name. Other such methods may have the same command. @internal */
  onMethod(command: number, handler: Handler, name: string): void;
  /** Whether `onMethod` can register this method. @internal */
  acceptsMethod(command: number, name: string): boolean;
  /** Removes the handler of a command, if it has one. That removes all methods with this command. */
  off(command: number): void;
  /** The handler of a command, or null. */
  find(command: number): Handler | null;
  /** The name passed to `on`, such as "examples.chat.Chat/Join", or null. `methodId` selects among the methods of one command. */
  nameOf(command: number, methodId?: number): string | null;
  /** Returns a table with only the names, for requests that are already in flight. */
  withoutHandlers(): CommandTable;
}

/**
 * Handles one request or one-way message. body[start, end) is a view of the receive buffer and is
 * valid only until the handler returns, so copy any bytes that you keep.
 *
 * Respond through `request`, immediately or later. If the handler throws before it responds, the caller
 * receives the status of a ServiceError, INVALID for a CodecError, and INTERNAL for any other error.
 */
export type Handler = (request: IncomingRequest, body: Buffer, start: number, end: number) => void;

/**
 * An asynchronous Handler. The body is valid until the promise settles, and a rejection is treated like a thrown error.
 */
export type AsyncHandler = (
  request: IncomingRequest,
  body: Buffer,
  start: number,
  end: number,
) => Promise<void>;

/**
 * A request or one-way message from the peer. Respond exactly once, in the handler or later; a second response throws.
 * A response is dropped and counted if the connection has closed, the deadline has passed, or the message is one-way.
 */
export interface IncomingRequest {
  /** Selects among the methods of one command. 0 if the caller has sent none. @internal */
  readonly methodId: number;
  readonly connection: Connection;
  readonly command: number;
  /** 0 for no group. */
  readonly groupId: number;
  readonly seq: number;
  readonly isOneWay: boolean;
  /** The caller's deadline on this process's performance.now() clock, or 0 for none. */
  readonly deadlineMs: number;
  /** The size of the frame, as counted against `maxInFlightBytes`. */
  readonly frameBytes: number;
  /**
   * The W3C traceparent of the request, or of the span that an interceptor started for it. Calls
   * that have this request as their parent propagate it.
   */
  traceparent: string | null;
  /** The metadata of the call, if it has any. The peer chooses it, so verify it. */
  readonly metadata?: Metadata | undefined;
  /** The peer's initial receive window if the request opens a stream, otherwise null. */
  readonly stream: StreamOpening | null;
  /** Encodes the note for a successful response. Null if the caller asked for none. */
  readonly note: Encode<IncomingRequest> | null;
  /** The interceptor context that the response is reported to. Null without interceptors. */
  context: RequestContext | null;
  /** The async context in which `wrapHandler` started the handler. @internal */
  scope?: AsyncResource | null;
  /** Counts the response, with the latency since `startedMs`. Null if responses are not counted. */
  tally: ResponseCounter | null;
  startedMs: number;
  /** The registered name of the command, such as that of a typed method, or null. */
  readonly commandName: string | null;
  /** Aborted when the target group is retired. Null for a request without a group. */
  readonly groupStopping: AbortSignal | null;
  readonly isAnswered: boolean;
  /** Responds with the body that `encode` writes for `argument`. */
  reply<A>(encode: Encode<A>, argument: A): void;
  /** Responds with an empty body. */
  replyEmpty(): void;
  /** Responds with bytes, which are copied before the call returns. */
  replyBytes(bytes: Uint8Array): void;
  /** Responds with an error. `status` must not be ok. Callers match on `code`, and `message` is human-readable. */
  fail(status: Status, code: string, message: string): void;
  /** Like `fail`, with a typed detail of at most 64 KiB that the caller receives in `RpcError.detail`. */
  failWith<A>(
    status: Status,
    code: string,
    message: string,
    encodeDetail: Encode<A>,
    argument: A,
  ): void;
  /**
   * Responds with a thrown error. A ServiceError is sent with its status, code and message. Any other error is logged
   * and counted, and the caller sees only INTERNAL. Nothing is sent if the request already has a response.
   */
  reject(given: unknown): void;
  /** Delegates the request to another handler. If that handler throws or rejects, the request fails. */
  handleBy(handler: Handler, body: Buffer, start: number, end: number): void;
  /** Logs and counts an error thrown by a handler. */
  report(error: unknown): void;
  /** Drops the request without a response, because its caller is no longer waiting. */
  drop(): void;
}

/** The state of one request, as interceptors see it. They may keep the context, but not its `body`. */
export interface RequestContext {
  readonly request: IncomingRequest;
  /** The registered name of the command, such as that of a typed method, or null. */
  readonly commandName: string | null;
  /** The performance.now() time at which the request was read from the socket, or later if it was queued. */
  readonly startedMs: number;
  /** The performance.now() time of the response, or 0 before it. */
  endedMs: number;
  /**
   * body[start, end) is the request body in `onRequest`, and the response body in `onReply`. It is
   * valid only until the interceptor returns, and is empty for an error response.
   */
  body: Buffer;
  start: number;
  end: number;
  /** The status of the response. */
  status: Status;
  /** The error code of the response, or null. */
  code: string | null;
  /** Whether the response was sent. False if the connection had closed or the deadline had passed. */
  isSent: boolean;
  /** Releases the request body after `onRequest`. */
  forget(): void;
  /** Reports a successful response with the body body[start, end). */
  replied(body: Buffer, start: number, end: number): void;
  /** Reports an error response, or a response that was dropped. */
  ended(status: Status, code: string | null, isSent: boolean): void;
}

export interface ResponseCounter {
  answered(request: IncomingRequest, status: Status, code: string | null, nowMs: number): void;
}
