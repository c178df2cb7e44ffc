// Hot path: per call. Bench: bench/echo.bench.ts.
import { argumentError } from "../outgoing/call-arguments.ts";
import type { CallCompletion, Encode } from "../outgoing/call-completion.ts";
import { timeWithin, type CallParent } from "../outgoing/call-parent.ts";
import { ConnectionState, Pipeline, type PipelineDeps } from "./pipeline.ts";
import { readNack } from "../wire/control-frames.ts";
import { RpcError, withoutStack } from "../errors.ts";
import { Command, ONE_WAY_BYTE, isRoute, noRoute } from "../wire/frame.ts";
import { RequestExtension, type StreamOpening, methodExtension } from "../wire/extension.ts";
import { OrderedQueue } from "../util/ordered-queue.ts";
import { isPromise } from "../util/is-promise.ts";
import { Lifecycle } from "./lifecycle.ts";
import { Listeners } from "../util/listeners.ts";
import { ServiceError } from "../service/service-error.ts";
import { SocketReader } from "./socket-reader.ts";
import type { Callback } from "../util/callback.ts";
import type { CommandTable, CloseListener, CloseOptions, NackListener } from "../api.ts";
import type { CallChain } from "../interceptor/call-chain.ts";
import type { PeerInfo } from "../handshake/peer.ts";
import type { Decision } from "../incoming/permissions.ts";
import type { ReceiverEvents } from "./receiver-events.ts";
import type { StreamWindow } from "../stream/stream.ts";
import type { Streams } from "../stream/streams.ts";
import type { Status } from "../wire/status.ts";
import type * as api from "../api.ts";
import { Caller } from "../service/caller.ts";
import { Capability } from "../wire/capabilities.ts";
import { encodeMetadata } from "../wire/metadata.ts";

export interface ConnectionDeps extends PipelineDeps {
  /** Called when the peer stops accepting new calls. Calls in flight still complete. */
  readonly onLeaving: (connection: api.Connection) => void;
  /** Null without call interceptors. */
  readonly callChain: CallChain | null;
}

export class Connection extends Caller implements api.Connection {
  readonly peer: PeerInfo;
  context: unknown = null;
  readonly #deps: ConnectionDeps;
  readonly #callChain: CallChain | null;
  readonly #checksMethodIds: boolean;
  readonly #pipeline: Pipeline;
  readonly #reader: SocketReader;
  readonly #lifecycle: Lifecycle;
  /** The pending results of `allowsLater`. Created lazily. */
  #decisions: OrderedQueue | null = null;
  /** Created lazily. */
  #stopping: AbortController | null = null;
  #writableListeners: Listeners<[]> | null = null;
  readonly #nackListeners: Listeners<[groupId: number, status: Status, command: number]>;

  /** The socket must be paused and have completed the handshake. */
  constructor(deps: ConnectionDeps) {
    super();
    this.peer = deps.peer;
    this.#deps = deps;
    this.#checksMethodIds = deps.peer.capabilities.includes(Capability.methodIds);
    this.#callChain = deps.callChain;
    this.#nackListeners = new Listeners("onNack", deps.counters, deps.errorLog);
    const events: ReceiverEvents = {
      onControl: (command, body, start, end) => this.#onControl(command, body, start, end),
      onStreamFrame: (command, seq, word, body, start, end) =>
        this.streams.intake.onFrame(command, seq, word, body, start, end),
      onBadMessage: (seq, word, reason) => this.streams.intake.onBadMessage(seq, word, reason),
      onViolation: (code, status, fact) => this.#lifecycle.onViolation(code, status, fact),
      onRejection: (status, code, message) => this.#lifecycle.onRejection(status, code, message),
    };
    this.#pipeline = new Pipeline(deps, this, () => this.#lifecycle.onIdle(), events);
    const reader = new SocketReader(deps, this.#pipeline, events, (error) => this.destroy(error));
    this.#lifecycle = new Lifecycle(deps, this.#pipeline, reader, () => deps.onLeaving(this));
    this.#reader = reader;
    reader.start();
  }

  get commands(): CommandTable {
    return this.#deps.commands;
  }

  get isOpen(): boolean {
    return this.#pipeline.state === ConnectionState.open;
  }

  get streamWindow(): StreamWindow {
    const { streamWindowMessages, streamWindowBytes } = this.#deps.options;
    return { messages: streamWindowMessages, bytes: streamWindowBytes };
  }

  get streams(): Streams {
    return this.#pipeline.streams;
  }

  get bufferedBytes(): number {
    return this.#pipeline.out.bufferedBytes;
  }

  get receivedMs(): number {
    return this.#reader.receivedMs;
  }

  get pendingCalls(): number {
    return this.#pipeline.calls.count;
  }

  get inFlightRequests(): number {
    return this.#pipeline.inFlight.requests;
  }

  allows(command: number, groupId: number): boolean {
    return this.#pipeline.dispatcher.decide(command, groupId) === true;
  }

  allowsLater(command: number, groupId: number): boolean | Promise<boolean> {
    const decision = this.#pipeline.dispatcher.decide(command, groupId);
    if (!isPromise(decision) && (this.#decisions === null || this.#decisions.isEmpty)) {
      return isYes(decision);
    }
    this.#decisions ??= new OrderedQueue();
    const { promise, resolve } = Promise.withResolvers<Decision>();
    this.#decisions.add(resolveInTurn(decision, resolve));
    return promise.then(isYes);
  }

  start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null = null,
  ): number {
    if (parent !== null || this.#callChain !== null) {
      return this.startExtended(
        command,
        groupId,
        timeoutMs,
        encode,
        argument,
        completion,
        parent,
        null,
      );
    }
    const pipeline = this.#pipeline;
    if (pipeline.state === ConnectionState.open) {
      const { calls } = pipeline;
      return calls.start(command, groupId, timeoutMs, encode, argument, completion, null);
    }
    pipeline.outcome.fail(completion, withoutStack(this.#lifecycle.callFault));
    return 0;
  }

  startExtended<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null,
    opening: StreamOpening | null,
  ): number {
    if (parent !== null && typeof parent.deadlineMs !== "number") {
      const error = argumentError("parent", parent, "request or method context");
      this.#pipeline.outcome.fail(completion, error);
      return 0;
    }
    let traceparent = parent === null ? null : parent.traceparent;
    const limitMs = parent === null ? timeoutMs : timeWithin(parent, timeoutMs);
    let outcome = completion;
    if (Number.isNaN(limitMs)) {
      // Checked before the interceptors, which expect an outcome for every call that they see.
      throw new RangeError("timeoutMs must not be NaN");
    }
    if (this.#callChain !== null) {
      const chain = this.#callChain;
      const context = chain.enter(this, command, groupId, limitMs, traceparent, completion);
      traceparent = context.traceparent;
      outcome = context;
    }
    const pipeline = this.#pipeline;
    if (pipeline.state !== ConnectionState.open) {
      pipeline.outcome.fail(outcome, withoutStack(this.#lifecycle.callFault));
      return 0;
    }
    const metadata = parent?.outgoingMetadata;
    const json = metadata === undefined ? null : encodeMetadata(metadata);
    if (
      json !== null &&
      (typeof json !== "string" || !this.peer.capabilities.includes(Capability.metadata))
    ) {
      pipeline.outcome.fail(
        outcome,
        typeof json === "string" ? withoutStack({ code: "DT_RPC_NO_METADATA" }) : json,
      );
      return 0;
    }
    const method = parent?.outgoingMethod;
    if (method?.isShared === true && !this.#checksMethodIds) {
      const problem = `${method.name} shares its command with another method, and the peer cannot tell them apart; upgrade the peer`;
      pipeline.outcome.fail(outcome, withoutStack({ code: "DT_RPC_SERVICE", problems: [problem] }));
      return 0;
    }
    const methodId = method !== undefined && this.#checksMethodIds ? method.id : 0;
    const asksNote = parent !== null && parent.asksNote === true;
    const isPlain = traceparent === null && opening === null && !asksNote && json === null;
    const extension = isPlain
      ? methodExtension(methodId)
      : new RequestExtension(traceparent, opening, asksNote, json, methodId);
    const { calls } = pipeline;
    return calls.start(command, groupId, limitMs, encode, argument, outcome, extension);
  }

  cancel(call: number, reason: unknown): void {
    if (call !== 0) {
      this.streams.cancel(call, reason);
    }
  }

  cancelEach(isMeant: (completion: CallCompletion) => boolean, reason: unknown): void {
    for (const call of this.#pipeline.calls.find(isMeant)) {
      this.cancel(call, reason);
    }
  }

  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean {
    const { state, out, maxPeerFrameBytes, maxGroupId } = this.#pipeline;
    const hasRoom = out.bufferedBytes < this.#deps.options.maxSendBufferBytes;
    if (state !== ConnectionState.open || !hasRoom || groupId > maxGroupId) {
      if (!hasRoom) {
        this.#pipeline.onWritable ??= () => this.#writableListeners?.emit();
      }
      return false;
    }
    if (!isRoute(command, groupId)) {
      throw noRoute(command, groupId);
    }
    const writer = out.begin(groupId);
    try {
      out.checkEncoded(encode(writer, argument));
    } catch (error) {
      out.abandon();
      throw error;
    }
    const { frameBytes } = out;
    if (frameBytes > maxPeerFrameBytes) {
      out.abandon();
      const fault = { code: "DT_RPC_TOO_LARGE", frameBytes } as const;
      throw new RpcError({ ...fault, maxFrameBytes: maxPeerFrameBytes });
    }
    out.finish(ONE_WAY_BYTE, command, 0, 0);
    return true;
  }

  get stopping(): AbortSignal {
    this.#stopping ??= new AbortController();
    if (!this.#stopping.signal.aborted && this.#lifecycle.isEnding) {
      this.#stopping.abort(new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }));
    }
    return this.#stopping.signal;
  }

  onWritable(listener: Callback<[]>): void {
    const { counters, errorLog } = this.#deps;
    this.#writableListeners ??= new Listeners("onWritable", counters, errorLog);
    this.#writableListeners.add(listener);
  }

  onClose(listener: Callback<Parameters<CloseListener>>): void {
    this.#lifecycle.onClose(listener);
  }

  onNack(listener: Callback<Parameters<NackListener>>): void {
    this.#nackListeners.add(listener);
  }

  /** See `Lifecycle.whenIdle`. @internal */
  whenIdle(): Promise<void> {
    return this.#lifecycle.whenIdle();
  }

  close(options: CloseOptions = {}): Promise<void> {
    const closed = this.#lifecycle.close(options);
    if (this.#stopping !== null) {
      // The getter aborts the signal.
      void this.stopping;
    }
    return closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  readonly onListenerFailed = (cause: unknown): void => {
    this.destroy(new RpcError({ code: "DT_RPC_LISTENER" }, { cause }));
  };

  destroy(error: RpcError): void {
    this.#lifecycle.destroy(error);
  }

  #onControl(command: number, body: Buffer, start: number, end: number): void {
    if (command === Command.goaway) {
      this.#lifecycle.onGoaway();
    } else if (command === Command.nack) {
      const nack = readNack(body, start, end);
      if (nack !== null) {
        const { groupId, status, command: nacked } = nack;
        this.#nackListeners.emitOr(this.onListenerFailed, groupId, status, nacked);
      }
    }
  }
}

function isYes(decision: Decision): boolean {
  if (decision instanceof ServiceError) {
    throw decision;
  }
  return decision;
}

async function resolveInTurn(
  wanted: Decision | Promise<Decision>,
  resolve: (decision: Decision) => void,
): Promise<() => void> {
  const decision = await wanted;
  return () => resolve(decision);
}
