import type { LoginOptions, Metadata } from "@dt/rpc";

/** The options of `connect`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface ConnectOptions extends LoginOptions {
  /** The timeout of `connect` and of each call in milliseconds, including retries. Default 10,000. */
  readonly timeoutMs?: number | undefined;
  /** With false, `connect` fails at once if no server is up. A rejected login or certificate always fails at once. Default true. */
  readonly waitForServer?: boolean | undefined;
  /** The client's zone. A replica in it serves the reads with `replica` or `stale`. Default: none. */
  readonly zone?: string | undefined;
  /** The `groupId` of the service. Default: that of the definition, or 2 if only the name is passed. */
  readonly groupId?: number | undefined;
  /** The metadata of `connect` itself and of every call. A call can add or override names. Default: none. */
  readonly metadata?: Metadata | undefined;
}

/** The options of one call. */
export interface CallOptions {
  /** Default: the client's timeout. */
  readonly timeoutMs?: number | undefined;
  /** Stops waiting for the call, which may still be executed. */
  readonly signal?: AbortSignal | undefined;
  /** Lets any replica serve a read. The read is still linearizable. Default false. */
  readonly replica?: boolean | undefined;
  /** Lets any replica serve a read from its own state, which may be outdated. It needs no leader. Default false. */
  readonly stale?: boolean | undefined;
  /** The shard, counted from 0, for an input that has no key. */
  readonly shard?: number | undefined;
  /** The `caller` that the method sees instead of the client's login, with up to 256 characters. The client must be one of the server's `gateways`. */
  readonly caller?: string | undefined;
  /** Strings for the method and the server's interceptors, such as a token or a tenant, of up to 8 KiB as JSON. Default: none. */
  readonly metadata?: Metadata | undefined;
}

/** The options of a live read. */
export interface WatchOptions extends Pick<CallOptions, "shard" | "caller" | "metadata"> {
  /** How long the live read may be without a leader, at its start or later, before it throws. Default: the client's timeout. */
  readonly timeoutMs?: number | undefined;
  /**
   * Ends the live read, which then throws DT_RAFT_CANCELLED.
   *
   * Use it from outside the loop, because the generator's `return` waits for a pending `next`. For a read without
   * input, write `watch(undefined, { signal })`.
   */
  readonly signal?: AbortSignal | undefined;
}
