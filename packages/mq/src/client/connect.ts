import { RaftClient, type RaftClientOptions } from "@dt/raft";
import { RpcError, type LoginOptions } from "@dt/rpc";
import { linkOptionsOf } from "@dt/rpc/internal";
import { checker } from "../errors.ts";
import { resolveOptions } from "./check-options.ts";
import type { MqClientOptions } from "./client-options.ts";
import { MqConnection } from "./mq-connection.ts";

/** Options of `connect`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface ConnectOptions extends LoginOptions, Pick<MqClientOptions, "codecs" | "tracing"> {
  /** The timeout of a request in milliseconds, including retries. Producers have their own. Default 10,000. */
  readonly timeoutMs?: number | undefined;
  /** The client's zone. Consumers fetch from a replica in it, and otherwise from the leader. Default: none. */
  readonly zone?: string | undefined;
}

const DEFAULTS: ConnectOptions = {
  codecs: [],
  tracing: null,
  tls: undefined,
  user: undefined,
  password: undefined,
  token: undefined,
  auth: undefined,
  timeoutMs: undefined,
  zone: undefined,
};

/**
 * Connects to a broker or a cluster. `endpoints` names one or more nodes, such as `"db-1:7001,db-2:7001"`. Resolves when
 * one of them has accepted the connection and the login, and rejects with an `RpcError` if none does. Afterwards, the
 * client reconnects automatically.
 */
export async function connect(
  endpoints: RaftClientOptions["endpoints"],
  options: ConnectOptions = {},
): Promise<MqConnection> {
  const resolved = resolveOptions(options, DEFAULTS, {});
  const { timeoutMs, zone, codecs = [], tracing = null } = resolved;
  const raft = new RaftClient({
    endpoints,
    timeoutMs,
    zone,
    rpc: linkOptionsOf(resolved, checker),
  });
  try {
    const connection = new MqConnection(raft, { codecs, tracing });
    await Promise.any(raft.endpoints().map((endpoint) => raft.connectTo(endpoint)));
    return connection;
  } catch (error) {
    await raft.close();
    // A rejected login or certificate explains more than a node that is down.
    throw error instanceof AggregateError
      ? (error.errors.find((each) => !isUnreachable(each)) ?? error.errors[0])
      : error;
  }
}

function isUnreachable(error: unknown): boolean {
  return error instanceof RpcError && error.code.startsWith("DT_RPC_CONNECT");
}
