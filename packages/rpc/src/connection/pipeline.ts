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

/** open: all works. leaving: no new calls, what is under way still ends. closed: nothing works. */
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
  /** Null without interceptors of requests. */
  readonly requestChain: RequestChain | null;
  /** Null when the peer may do everything. */
  readonly authorize: AsyncAuthorize | null;
}

/**
 * The stages that frames pass on one connection.
 *
 *   our calls      -> calls   -> out -> socket        socket -> receiver -> intake -> handlers of ours
 *   our handlers   -> replies -> out -> socket        socket -> receiver -> calls  -> completions of ours
 */
export class Pipeline {
  /** The largest frame the peer takes, its length field included. */
  readonly maxPeerFrameBytes: number;
  /** The largest group id that the peer understands: 0 when it knows no groups. */
  readonly maxGroupId: number;
  readonly out: SendBuffer;
  readonly control: ControlFrames;
  readonly outcome: CompletionRunner;
  readonly calls: OutgoingCalls;
  readonly replies: Replies;
  readonly dispatcher: RequestDispatcher;
  readonly receiver: Receiver;
  /** Requests of the peer that have no answer yet. */
  readonly inFlight: Permits;
  /** The connection's lifecycle moves it on. */
  state: ConnectionState = ConnectionState.open;
  /** Called once when the peer has read enough for one-ways; null when none was refused. */
  onWritable: (() => void) | null = null;
  readonly #deps: PipelineDeps;
  readonly #connection: Connection;
  /** Made when the first stream is: most connections have none. */
  #streams: Streams | null = null;
  /** With what the connection has ended: null in good order, undefined before that. */
  #endedBy: RpcError | null | undefined = undefined;

  /** `onIdle` is called when either all calls or all requests have ended. */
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
      // TLS gives what it reads in records, a callback for each, and takes one write in a turn of the loop.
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
    this.replies = new Replies(
      out,
      this.inFlight,
      counters,
      errorLog,
      { ...options, maxPeerFrameBytes },
      onIdle,
    );
    this.dispatcher = new RequestDispatcher({
      ...deps,
      connection,
      permissions:
        authorize === null ? null : new Permissions(authorize, peer.identity, counters, errorLog),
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

  /** Those of a connection that has ended are closed from the start. */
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

  /**
   * Stops every stage. The calls fail; `error` is null when the connection was closed in good
   * order.
   */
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

/** Null when bodies go as they are, because one of the sides wants it so. */
function compressorFor({ options, peer }: PipelineDeps): Compressor | null {
  const { compressAboveBytes } = options;
  const algorithm = compressAboveBytes > 0 ? agreedAlgorithm(peer.capabilities) : null;
  return algorithm === null ? null : new Compressor(algorithm, compressAboveBytes);
}
