import type { RaftClientOptions } from "@dt/raft";
import { CONNECT_DEFAULTS, openWithClient, whenConnected } from "@dt/raft/internal";
import type { LoginOptions } from "@dt/rpc";
import { checker } from "../errors.ts";
import { resolveOptions } from "./check-options.ts";
import type { MqClientOptions } from "./client-options.ts";
import { MqConnection } from "./mq-connection.ts";

/** Options of `connect`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface ConnectOptions extends LoginOptions, Pick<MqClientOptions, "codecs" | "tracing"> {
  /** The timeout of `connect` and of each request in milliseconds, including retries. Producers have their own. Default 10,000. */
  readonly timeoutMs?: number | undefined;
  /** The client's zone. Consumers fetch from a replica in it, and otherwise from the leader. Default: none. */
  readonly zone?: string | undefined;
}

const DEFAULTS: ConnectOptions = { codecs: [], tracing: null, ...CONNECT_DEFAULTS };

/**
 * Connects to a broker or a cluster. `endpoints` names one or more nodes, such as `"db-1:7001,db-2:7001"`. Resolves when
 * one of them has accepted the connection and the login. While none is up, it retries until `timeoutMs`, and then rejects with
 * DT_RPC_CONNECT_TIMEOUT. A rejected login or certificate fails at once. Afterwards, the client reconnects automatically.
 */
export async function connect(
  endpoints: RaftClientOptions["endpoints"],
  options: ConnectOptions = {},
): Promise<MqConnection> {
  const resolved = resolveOptions(options, DEFAULTS, {});
  const { codecs = [], tracing = null } = resolved;
  return openWithClient(endpoints, resolved, checker, (raft) =>
    whenConnected(new MqConnection(raft, { codecs, tracing })),
  );
}
