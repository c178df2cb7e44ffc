import type {
  Decode,
  Encode,
  MethodDefinition,
  MethodKey,
  RequestOf,
  ResponseOf,
  RpcError,
  ServiceDefinition,
} from "@dt/rpc";

/** How one stream is opened. */
export interface StreamOptions {
  /** Milliseconds until a node must have taken the stream. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /** Milliseconds that it may take to open the stream again after a break. Default: no limit. */
  readonly reopenMs?: number | undefined;
  /** Ends the stream as soon as it is aborted: the loop throws DT_RAFT_CANCELLED, whose cause is the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Any member may serve it, not the leader alone: each attempt goes to the next one that is connected. */
  readonly anyMember?: boolean | undefined;
  /** Turns the coded rejection that ends the stream into the error that the loop throws. Default: the `RpcError`. */
  readonly toError?: ((error: RpcError) => Error) | undefined;
}

/** The methods of a service whose responses are streamed. */
export type StreamingKey<D extends ServiceDefinition> = {
  [K in MethodKey<D>]: D["methods"][K]["responseStream"] extends true ? K : never;
}[MethodKey<D>];

/** A method of a service, as `addService` and `createClient` of @dt/rpc know it. */
export interface ServiceMethod<D extends ServiceDefinition, K extends StreamingKey<D>> {
  readonly service: D;
  readonly method: K;
  /** As given to `addService`. Default: the command that follows from the names. */
  readonly command?: number;
}

/** What opens a stream of the method: one request, or with `requestStream` all that are to be sent. */
export type StreamRequest<M extends MethodDefinition> = M["requestStream"] extends true
  ? AsyncIterable<RequestOf<M>> | Iterable<RequestOf<M>>
  : RequestOf<M>;

/** What a stream of the method brings. */
export type StreamResponse<M extends MethodDefinition> = ResponseOf<M>;

/** A command that takes one request and streams its responses, with codecs of its own. */
export interface StreamCommand<Q, R> {
  readonly command: number;
  readonly encode: Encode<Q>;
  readonly decode: Decode<R>;
}
