import { Capability } from "../wire/capabilities.ts";
import { agreedAlgorithm } from "../compression/algorithm.ts";
import { Compressor } from "../compression/compressed-body.ts";
import { CompressedFrames } from "../compression/compressed-frames.ts";
import { ControlFrames } from "../wire/control-frames.ts";
import { LENGTH_BYTES, MAX_GROUP_ID } from "../wire/frame.ts";
import { CompletionRunner } from "../outgoing/completion-runner.ts";
import { OutgoingCalls } from "../outgoing/outgoing-calls.ts";
import { Permissions } from "../incoming/permissions.ts";
import { Permits } from "./permits.ts";
import { Receiver } from "./receiver.ts";
import { Replies } from "../incoming/replies.ts";
import { RequestDispatcher } from "../incoming/request-dispatcher.ts";
import { SendBuffer, afterCallback } from "../socket/send-buffer.ts";
import { Streams } from "../stream/streams.ts";
import { isTls } from "../tls/read-pace.ts";
import type { Socket } from "node:net";
import type { AsyncAuthorize } from "../auth/authorize.ts";
import type { CommandTable, Connection } from "../api.ts";
import type { Counters } from "../counters.ts";
import type { DeadlineWheel } from "../util/deadline-wheel.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { RpcError } from "../errors.ts";
import type { GroupDispatcher } from "../incoming/group-dispatcher.ts";
import type { RequestChain } from "../interceptor/request-chain.ts";
import type { Logger } from "../logging/logger.ts";
import type { ResolvedConnectionOptions } from "../options.ts";
import type { PeerInfo } from "../handshake/peer.ts";
import type { ReceiverEvents } from "./receiver-events.ts";

/** `leaving` accepts no new calls, but lets those in flight complete. */
export const ConnectionState = { open: 0, leaving: 1, closed: 2 } as const;
export type ConnectionState = (typeof ConnectionState)[keyof typeof ConnectionState];

export interface PipelineDeps {
  readonly socket: Socket;
  readonly peer: PeerInfo;
  readonly commands: CommandTable;
  readonly groups: GroupDispatcher;
  readonly options: ResolvedConnectionOptions;
  readonly counters: Counters;
  readonly logger: Logger;
  readonly errorLog: ErrorLog;
  readonly wheel: DeadlineWheel;
  /** Null without request interceptors. */
  readonly requestChain: RequestChain | null;
  /** Null when the peer may do everything. */
  readonly authorize: AsyncAuthorize | null;
  /** Whether the connection is subject to the memory budget and the time slices. */
  readonly isThrottled?: boolean;
  /** Whether the peer has opened the connection. */
  readonly isAccepted?: boolean;
}

/**
 * The stages that frames pass through on one connection.
 *
 *   local calls    -> calls   -> out -> socket        socket -> receiver -> dispatcher -> local handlers
 *   local handlers -> replies -> out -> socket        socket -> receiver -> calls      -> local completions
 */
export class Pipeline {
  /** The largest frame that the peer accepts, including the length field. */
  readonly maxPeerFrameBytes: number;
  /** The largest group id that the peer accepts. 0 if it does not support groups. */
  readonly maxGroupId: number;
  readonly out: SendBuffer;
  readonly control: ControlFrames;
  readonly outcome: CompletionRunner;
  readonly calls: OutgoingCalls;
  readonly replies: Replies;
  readonly dispatcher: RequestDispatcher;
  readonly receiver: Receiver;
  /** Incoming requests that have no response yet. */
  readonly inFlight: Permits;
  /** Updated by `Lifecycle`. */
  state: ConnectionState = ConnectionState.open;
  /** Called once when the send buffer has room for one-way messages again. Null if none was rejected. */
  onWritable: (() => void) | null = null;
  readonly #deps: PipelineDeps;
  readonly #connection: Connection;
  /** Created lazily, because most connections have no streams. */
  #streams: Streams | null = null;
  /** The error that closed the connection. Null after a graceful close, and undefined while open. */
  #endedBy: RpcError | null | undefined = undefined;

  /** `onIdle` is called when all calls or all requests have completed. */
  constructor(
    deps: PipelineDeps,
    connection: Connection,
    onIdle: () => void,
    events: ReceiverEvents,
  ) {
    const { socket, peer, options, counters, errorLog, wheel, authorize } = deps;
    this.#deps = deps;
    this.#connection = connection;
    const maxPeerFrameBytes = peer.limits.maxFrameBytes + LENGTH_BYTES;
    this.maxPeerFrameBytes = maxPeerFrameBytes;
    const maxGroupId = peer.capabilities.includes(Capability.groups) ? MAX_GROUP_ID : 0;
    this.maxGroupId = maxGroupId;
    const out = new SendBuffer(
      socket,
      counters,
      () => this.#onDrained(),
      compressorFor(deps),
      // TLS delivers one record per callback, and accepts one write per event loop turn.
      isTls(socket) ? setImmediate : afterCallback,
    );
    this.out = out;
    this.control = new ControlFrames(out, options.maxSendBufferBytes);
    this.outcome = new CompletionRunner(counters, errorLog);
    this.inFlight = new Permits(options.maxInFlightRequests, options.maxInFlightBytes);
    this.calls = new OutgoingCalls(
      out,
      new Permits(
        Math.min(options.maxInFlightRequests, peer.limits.maxInFlightRequests),
        Math.min(options.maxInFlightBytes, peer.limits.maxInFlightBytes),
      ),
      wheel,
      counters,
      this.outcome,
      { ...options, maxPeerFrameBytes, maxGroupId },
      onIdle,
    );
    const onRequestsDone = (): void => {
      // A request may end without a response.
      out.updateLimit();
      onIdle();
    };
    this.replies = new Replies(
      out,
      this.inFlight,
      counters,
      errorLog,
      { ...options, maxPeerFrameBytes },
      onRequestsDone,
    );
    this.dispatcher = new RequestDispatcher({
      ...deps,
      connection,
      permissions: authorize === null ? null : new Permissions(authorize, peer, counters, errorLog),
      out,
      control: this.control,
      replies: this.replies,
      inFlight: this.inFlight,
      maxSendBufferBytes: options.maxSendBufferBytes,
    });
    const { maxFrameBytes, compressAboveBytes } = options;
    const { calls, dispatcher, outcome } = this;
    const compressed =
      compressAboveBytes > 0
        ? new CompressedFrames(maxFrameBytes, calls, dispatcher, counters, events)
        : null;
    this.receiver = new Receiver(
      maxFrameBytes,
      calls,
      dispatcher,
      counters,
      outcome,
      events,
      compressed,
    );
  }

  get streams(): Streams {
    this.#streams ??= this.#createStreams();
    return this.#streams;
  }

  /** The streams of a closed connection start closed. */
  #createStreams(): Streams {
    const { options, counters, errorLog, wheel, peer } = this.#deps;
    const streams = new Streams({
      connection: this.#connection,
      out: this.out,
      calls: this.calls,
      requests: this.dispatcher,
      counters,
      errorLog,
      wheel,
      maxSendBufferBytes: options.maxSendBufferBytes,
      maxPeerFrameBytes: this.maxPeerFrameBytes,
      maxStreams: options.maxStreams,
      maxRequests: Math.min(options.maxInFlightRequests, peer.limits.maxInFlightRequests),
      isKnownToPeer: peer.capabilities.includes(Capability.streams),
    });
    if (this.#endedBy !== undefined) {
      streams.close(this.#endedBy);
    }
    return streams;
  }

  get isIdle(): boolean {
    return this.calls.count === 0 && this.inFlight.requests === 0;
  }

  /** Stops every stage and fails the calls. `error` is null for a graceful close. */
  close(error: RpcError | null): void {
    this.#endedBy = error;
    this.replies.isOpen = false;
    this.receiver.stop();
    this.out.close();
    this.dispatcher.close();
    this.#streams?.close(error);
    this.calls.failAll(error === null ? "DT_RPC_CLOSED" : "DT_RPC_CONNECTION_LOST", error);
  }

  #onDrained(): void {
    this.replies.droppedBytes = 0;
    this.calls.resume();
    this.dispatcher.resume();
    this.#streams?.resume();
    const { onWritable } = this;
    if (onWritable !== null && this.out.bufferedBytes < this.#deps.options.maxSendBufferBytes) {
      this.onWritable = null;
      onWritable();
    }
  }
}

/** Null unless both sides have enabled compression. */
function compressorFor({ options, peer }: PipelineDeps): Compressor | null {
  const { compressAboveBytes } = options;
  const algorithm = compressAboveBytes > 0 ? agreedAlgorithm(peer.capabilities) : null;
  return algorithm === null ? null : new Compressor(algorithm, compressAboveBytes);
}
