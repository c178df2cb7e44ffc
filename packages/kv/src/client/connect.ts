import { is } from "@dt/codec/internal";
import type { RaftClient, RaftClientOptions } from "@dt/raft";
import { CONNECT_DEFAULTS, openWithClient, whenConnected } from "@dt/raft/internal";
import type { LoginOptions } from "@dt/rpc";
import { checker } from "../errors.ts";
import type { KvClientOptions } from "./client-options.ts";
import { KvClient } from "./kv-client.ts";

/** The group that holds the configuration tree of `dt server`. */
export const CONFIG_GROUP_ID = 1;

/** Options of `connect`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface ConnectOptions
  extends LoginOptions, Pick<KvClientOptions, "session" | "joinPuts"> {
  /** The timeout of `connect` and of each call in milliseconds, including retries. Default 10,000. */
  readonly timeoutMs?: number | undefined;
  /** The client's zone. A replica in it serves watches and the reads with `replica` or `stale`. Default: none. */
  readonly zone?: string | undefined;
}

const DEFAULTS: ConnectOptions = { session: undefined, joinPuts: undefined, ...CONNECT_DEFAULTS };
const RULES = { session: is.optional(is.boolean), joinPuts: is.optional(is.boolean) };

/**
 * Connects to the keys of a cluster. `endpoints` names one or more nodes, such as `"db-1:7001,db-2:7001"`. Resolves when
 * one of them has accepted the connection and the login. While none is up, it retries until `timeoutMs`, and then rejects with
 * DT_RPC_CONNECT_TIMEOUT. A rejected login or certificate fails at once. Afterwards, the client reconnects automatically.
 */
export async function connect(
  endpoints: RaftClientOptions["endpoints"],
  options: ConnectOptions = {},
): Promise<KvConnection> {
  const resolved = checker.resolve(options, DEFAULTS, RULES);
  return openWithClient(endpoints, resolved, checker, (raft) =>
    whenConnected(new KvConnection(raft, resolved)),
  );
}

/** The `KvClient` that `connect` returns. It owns its connections. */
export class KvConnection extends KvClient implements AsyncDisposable {
  /** The underlying client. A `KvClient` for another group can share it. */
  readonly raft: RaftClient;

  constructor(raft: RaftClient, { session, joinPuts }: ConnectOptions) {
    super(raft, { groupId: CONFIG_GROUP_ID, session, joinPuts });
    this.raft = raft;
  }

  /**
   * Closes the connections, which fails the calls in flight and the open watches. Release locks and leases first, or they
   * remain until they expire. Idempotent.
   */
  close(): Promise<void> {
    return this.raft.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
