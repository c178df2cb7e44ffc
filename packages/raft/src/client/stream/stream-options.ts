import type {
  Decode,
  Encode,
  Metadata,
  MethodDefinition,
  MethodKey,
  RequestOf,
  ResponseOf,
  RpcError,
  ServiceDefinition,
} from "@dt/rpc";
import type { MethodIdentity } from "@dt/rpc/internal";

/** Options for `RaftClient.stream`. */
export interface StreamOptions {
  /** Timeout in milliseconds for a node to accept the stream. Default: the client's timeout. */
  readonly timeoutMs?: number | undefined;
  /** Timeout in milliseconds for reopening the stream after an interruption. Default: no limit. */
  readonly reopenMs?: number | undefined;
  /** Cancels the stream. Iteration throws DT_RAFT_CANCELLED, with the signal's reason as its cause. */
  readonly signal?: AbortSignal | undefined;
  /** Allows any member to serve the stream, not only the leader. See `CallOptions.anyMember` for the choice. */
  readonly anyMember?: boolean | undefined;
  /** Strings for the handler and the server's interceptors; see `MethodCallOptions.metadata` of `dt/rpc`. Default: none. */
  readonly metadata?: Metadata | undefined;
  /** A stream that a node may have executed ends with this error, and is not reopened. @internal */
  readonly interrupted?: ((cause: unknown) => Error) | undefined;
  /** See `CallOptions.minSilenceMs`. @internal */
  readonly minSilenceMs?: number | undefined;
  /** Converts the coded rejection that ends the stream to the error that iteration throws. Default: the `RpcError`. */
  readonly toError?: ((error: RpcError) => Error) | undefined;
}

/** The keys of a service's server-streaming methods. */
export type StreamingKey<D extends ServiceDefinition> = {
  [K in MethodKey<D>]: D["methods"][K]["responseStream"] extends true ? K : never;
}[MethodKey<D>];

/** Identifies a method of a service defined for `addService` and `createClient` of `dt/rpc`. */
export interface ServiceMethod<D extends ServiceDefinition, K extends StreamingKey<D>> {
  readonly service: D;
  readonly method: K;
  /** The command number passed to `addService`. Default: derived from the service and method names. */
  readonly command?: number;
}

/** The input of a streaming method: one request, or an iterable of requests if it has `requestStream`. */
export type StreamRequest<M extends MethodDefinition> = M["requestStream"] extends true
  ? AsyncIterable<RequestOf<M>> | Iterable<RequestOf<M>>
  : RequestOf<M>;

/** The message type of a method's response stream. */
export type StreamResponse<M extends MethodDefinition> = ResponseOf<M>;

/** A server-streaming command with custom codecs. */
export interface StreamCommand<Q, R> {
  readonly command: number;
  /** @internal */
  readonly identity?: MethodIdentity | undefined;
  readonly encode: Encode<Q>;
  readonly decode: Decode<R>;
}
