import type { Decode, Encode, RpcError } from "@dt/rpc";

/** How one call is made. */
export interface ChannelCallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** It does no harm when it is carried out twice: repeated after a lost answer. */
  readonly idempotent?: boolean | undefined;
  /** Turns a coded rejection into what the promise rejects with. */
  readonly toError?: ((error: RpcError) => Error) | undefined;
}

/** How calls reach the leader of a group. RaftClient of @dt/raft has it. */
export interface MqChannel {
  call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options?: ChannelCallOptions,
  ): Promise<T>;
}
