// The public types that refer to each other: a connection has handlers, a handler gets a request, and a request has a
// connection. The classes that implement them depend on this file and not on each other.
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

/**
 * One connection after its handshake. Both sides are alike: each may call, send one-ways and
 * answer. Connections are made by RpcServer and RpcClient.
 */
export interface Connection {
  readonly peer: PeerInfo;
  /** For the user: whatever belongs to this connection. */
  context: unknown;
  /** The handlers of this side for what the peer sends without a group. */
  readonly commands: CommandTable;
  /** Whether new calls are taken. */
  readonly isOpen: boolean;
  /** What one side of a stream takes ahead, by the options. */
  readonly streamWindow: StreamWindow;
  /** The streams of this connection. */
  readonly streams: Streams;
  /** Bytes that this process holds for the peer to read. */
  readonly bufferedBytes: number;
  /** Calls of this side that have not ended. */
  readonly pendingCalls: number;
  /** Requests of the peer that have no answer yet. */
  readonly inFlightRequests: number;
  /**
   * Whether the peer may send this command to this group, 0 for none. Every request was asked about before
   * it reached its handler: this is for a handler that carries out another command in its name. False where
   * `authorize` is async: ask `allowsLater`.
   */
  allows(command: number, groupId: number): boolean;
  /**
   * As `allows`; a promise where `authorize` is async. Answers come in the order of the questions. A ServiceError that
   * `authorize` has thrown is thrown here, too: a handler that does not catch it answers with it.
   */
  allowsLater(command: number, groupId: number): boolean | Promise<boolean>;
  /**
   * Calls the peer. `groupId` 0 is no group; `timeoutMs` 0 is no deadline. The argument is encoded
   * before it returns, or later when the call has to wait for a permit: leave it unchanged until
   * the promise settles. With a `parent`, which an IncomingRequest is, the call has at most the time
   * that is left of it and carries its trace on. Rejects with an RpcError.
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
   * Sends bytes or a text and resolves with the bytes of the reply: `call` without codecs. Rejects with an RpcError.
   */
  request(command: number, body?: Uint8Array | string, options?: RequestOptions): Promise<Buffer>;
  /**
   * As `call`, without a promise. `completion` may be called before it returns. Returns what
   * `cancel` takes, 0 when the call has ended already.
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
  /** As `start`; with an `opening` the request opens a stream. For `Streams`. */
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
   * Gives up a call that `start` has returned: it fails with DT_RPC_CANCELLED, `reason` as its cause,
   * and the peer is told. Nothing happens when it has ended.
   */
  cancel(call: number, reason: unknown): void;
  /**
   * As `cancel`, for every call whose completion `isMeant` picks. For calls of a program without interceptors, which
   * have completions of their own.
   */
  cancelEach(isMeant: (completion: CallCompletion) => boolean, reason: unknown): void;
  /**
   * Sends a message that has no answer. Returns false, and sends nothing, when the connection is
   * not open, too many bytes wait to be read by the peer, or it knows no groups and this is for
   * one. Throws what `encode` throws, DT_RPC_TOO_LARGE, and a RangeError for what is no command or group.
   */
  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean;
  /**
   * Aborted when this side begins to close the connection, as an RpcServer does with all of its own: a stream that
   * would go on for ever ends then, within `drainMs`.
   */
  readonly stopping: AbortSignal;
  /** Called when one-ways are taken again after `oneWay` has returned false because too many bytes waited. */
  onWritable(listener: Callback<[]>): void;
  onClose(listener: Callback<Parameters<CloseListener>>): void;
  /** One that fails ends the connection: DT_RPC_LISTENER. */
  onNack(listener: Callback<Parameters<NackListener>>): void;
  /**
   * Closes in good order: takes nothing new, tells the peer, waits up to `drainMs` for the calls
   * and requests under way and for the peer to leave, sends what is buffered. Calls that are left
   * fail with DT_RPC_CLOSED.
   */
  close(options?: CloseOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  /** A function of the program has failed to take what this connection told it. */
  readonly onListenerFailed: (cause: unknown) => void;
  /** Closes at once. Calls fail with DT_RPC_CONNECTION_LOST and this error as its cause. */
  destroy(error: RpcError): void;
}

/** Of one call of `request`. */
export interface RequestOptions extends MethodCallOptions {
  /** The group that serves it; 0 for none. Default 0. */
  readonly groupId?: number;
}

export interface CloseOptions {
  /**
   * How long to wait for what is under way, in milliseconds; Infinity is 24 days, NaN a RangeError.
   * Default 0.
   */
  readonly drainMs?: number;
}

/** Null when one of the sides closed the connection and nothing was under way at the other. */
export type CloseListener = (error: RpcError | null) => void;

/** A one-way of this side reached no handler. */
export type NackListener = (groupId: number, status: Status, command: number) => void;

/** Handlers by command number. May be changed while traffic flows. */
export interface CommandTable {
  /**
   * Writes what goes with the good answers of this table to whoever asks for it (`ASKS_NOTE`), such as where they come from;
   * null for nothing.
   */
  note: Encode<IncomingRequest> | null;
  /**
   * `command` is 16 to 65535 and has no handler yet. `name` is what logs, metrics and spans call it, besides its
   * number.
   */
  on(command: number, handler: Handler | AsyncHandler, name?: string | null): this;
  off(command: number): void;
  find(command: number): Handler | null;
  /** The name that `on` was given, such as "examples.chat.Chat/Join"; null without one. */
  nameOf(command: number): string | null;
  /** The names alone, for requests that were taken before. */
  withoutHandlers(): CommandTable;
}

/**
 * Handles one request or one-way. body[start, end) is a view into the receive buffer, valid until
 * the handler returns: copy what is kept. The answer may be given then or later through `request`;
 * when the handler throws before that, the caller gets what a ServiceError says, INVALID for a CodecError, and
 * else INTERNAL.
 */
export type Handler = (request: IncomingRequest, body: Buffer, start: number, end: number) => void;

/**
 * As Handler, and it takes its time: the body is valid until the promise settles, and what it rejects with
 * counts as what it throws.
 */
export type AsyncHandler = (
  request: IncomingRequest,
  body: Buffer,
  start: number,
  end: number,
) => Promise<void>;

/**
 * A request or one-way from the peer. It is answered once, during the handler or later; a second
 * answer is an error of the program and throws. An answer that can no longer arrive, because the
 * connection has closed or the caller's time is over, is dropped and counted, and so is every
 * answer to a one-way.
 */
export interface IncomingRequest {
  readonly connection: Connection;
  readonly command: number;
  /** 0 for none. */
  readonly groupId: number;
  readonly seq: number;
  readonly isOneWay: boolean;
  /** When the caller stops waiting, as performance.now() of this process; 0 for never. */
  readonly deadlineMs: number;
  /** Size of the frame, which is what the receiver's byte limit counts. */
  readonly frameBytes: number;
  /**
   * The W3C traceparent that the request carries, or that of the span an interceptor has started
   * for it. Calls that are made with this request as their parent carry it on.
   */
  traceparent: string | null;
  /** What the peer said it takes at first, when the request opens a stream. */
  readonly stream: StreamOpening | null;
  /** Writes what the caller wants to have with a good answer; null for nothing. */
  readonly note: Encode<IncomingRequest> | null;
  /** Where the answer is reported to; null without interceptors. */
  context: RequestContext | null;
  /** Where the answer is counted, with the time at which the request was read; null when nobody counts. */
  tally: ResponseCounter | null;
  startedMs: number;
  /** The name that the command was registered with, as a typed method is; null without one. */
  readonly commandName: string | null;
  /** Aborted when the group that is called retires; null for a request to none. */
  readonly groupStopping: AbortSignal | null;
  readonly isAnswered: boolean;
  reply<A>(encode: Encode<A>, argument: A): void;
  replyEmpty(): void;
  /** The bytes are copied before it returns. */
  replyBytes(bytes: Uint8Array): void;
  /** `status` is not ok. `code` is what callers match on, `message` is for people. */
  fail(status: Status, code: string, message: string): void;
  /**
   * As `fail`, with a typed detail of at most 64 KiB that the caller finds in `RpcError.detail`.
   */
  failWith<A>(
    status: Status,
    code: string,
    message: string,
    encodeDetail: Encode<A>,
    argument: A,
  ): void;
  /**
   * Answers with what has gone wrong. A ServiceError is answered as it says. Of everything else the caller reads no
   * more than INTERNAL, and it is logged and counted here. After the answer nothing is sent.
   */
  reject(given: unknown): void;
  /**
   * Lets another handler answer it: one that fails, also later, fails the request. For a handler that carries out
   * another command in the name of its own.
   */
  handleBy(handler: Handler, body: Buffer, start: number, end: number): void;
  /** Logs and counts what a handler has thrown. */
  report(error: unknown): void;
  /** Gives the request up without an answer: its caller waits no more. */
  drop(): void;
}

/** One request on its way through the interceptors. It is theirs to keep; its bytes are not. */
export interface RequestContext {
  readonly request: IncomingRequest;
  /** The name that the command was registered with, as a typed method is; null without one. */
  readonly commandName: string | null;
  /** Of performance.now(), when the request was read from the socket, or later if it had to wait. */
  readonly startedMs: number;
  /** The same when it was answered; 0 before that. */
  endedMs: number;
  /**
   * body[start, end) is the body of the request in `onRequest`, of the reply in `onReply`; a view
   * that is valid until the interceptor returns. Empty for an error answer.
   */
  body: Buffer;
  start: number;
  end: number;
  /** Of the answer. */
  status: Status;
  /** The string code of an error answer. */
  code: string | null;
  /** Whether the answer went to the peer; false when its connection or its time had ended. */
  isSent: boolean;
  /** The request has passed `onRequest`. */
  forget(): void;
  /** The request was answered with body[start, end). */
  replied(body: Buffer, start: number, end: number): void;
  /** The request was answered with an error, or its answer was dropped. */
  ended(status: Status, code: string | null, isSent: boolean): void;
}

export interface ResponseCounter {
  answered(request: IncomingRequest, status: Status, code: string | null, nowMs: number): void;
}
