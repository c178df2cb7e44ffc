import type { Answerer } from "@dt/raft";
import type { Decode, Encode, Responses, RpcError } from "@dt/rpc";
import type { WatchOp } from "../command/watch/watch-request.ts";
import type { WATCH_SERVICE } from "../command/watch/watch-service.ts";

export interface ChannelCallOptions {
  readonly timeoutMs?: number | undefined;
  /** Ends the call when it is aborted. */
  readonly signal?: AbortSignal | undefined;
  /** The call may be carried out more than once without harm. */
  readonly idempotent?: boolean | undefined;
  /** Any member may answer, not the leader alone. */
  readonly anyMember?: boolean | undefined;
  /** Carried out once and answered with the first result, however often it is repeated. */
  readonly session?: boolean | undefined;
  /** Told who gives the answer, just before the call resolves; `note` is what `addKvCommands` has put beside it. */
  readonly onAnswer?: ((answerer: Answerer) => void) | undefined;
  /** Turns a coded refusal into what the promise rejects with; the second argument is that of the call. */
  readonly toError?: ((error: RpcError, argument?: unknown) => Error) | undefined;
  /** Names the call in the messages of the channel's errors. */
  readonly describe?: ((argument: unknown) => string) | undefined;
}

/** The stream of watches, by the number of its command. */
export interface WatchMethod {
  readonly service: typeof WATCH_SERVICE;
  readonly method: "watch";
  readonly command: number;
}

export interface ChannelStreamOptions {
  /** Milliseconds until a member must have taken the stream. */
  readonly timeoutMs?: number | undefined;
  /** Any member may serve it, not the leader alone. */
  readonly anyMember?: boolean | undefined;
}

/** How calls reach the group. RaftClient of @dt/raft has it, and finds the leader. */
export interface KvChannel {
  call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options?: ChannelCallOptions,
  ): Promise<T>;

  /**
   * Whether calls to the group may be gathered now. Then it runs `send` once, before the next call to the group, whoever makes it,
   * and before it closes. Without it each put is a request of its own.
   */
  gather?(groupId: number, send: () => void): boolean;

  /**
   * Opens a stream, and opens it again after a break: `request` gives the messages that it begins with each time. Without
   * it there are no watches.
   */
  stream?(
    method: WatchMethod,
    groupId: number,
    request: () => AsyncIterable<readonly WatchOp[]>,
    options?: ChannelStreamOptions,
  ): Responses<unknown>;
}
