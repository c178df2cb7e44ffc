import type { Decode, Encode, RpcError } from "@dt/rpc";

/** Options for one call on a channel. */
export interface ChannelCallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The call is safe to execute twice, so it is retried if the response is lost. */
  readonly idempotent?: boolean | undefined;
  /** Sends the call to the node that `localReplica` returns. */
  readonly anyMember?: boolean | undefined;
  /** Converts a coded rejection into the error that the promise rejects with. */
  readonly toError?: ((error: RpcError) => Error) | undefined;
  /** Identifies the rejections that do not rule out that an earlier attempt of the call was executed. */
  readonly isEarlyRejection?: ((error: RpcError) => boolean) | undefined;
}

/** Sends calls to the leader of a raft group. `RaftClient` from `dt/raft` implements it. */
export interface MqChannel {
  call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options?: ChannelCallOptions,
  ): Promise<T>;
  /** Returns the id of a node in the client's zone that has a healthy replica of the group, or 0. */
  localReplica?(groupId: number): number;
  /** The default timeout of a call. @internal */
  readonly timeoutMs?: number;
  /** True once the application has closed the channel. The calls that fail then are not reported as an outage. */
  readonly isClosed?: boolean;
}
