import { is } from "@dt/codec/internal";
import { RaftClient, type RaftClientOptions } from "@dt/raft";
import {
  RpcError,
  scramCredentials,
  tokenCredentials,
  type ClientCredentials,
  type ClientTls,
} from "@dt/rpc";
import { checker } from "../errors.ts";
import { resolveOptions } from "./check-options.ts";
import type { MqClientOptions } from "./client-options.ts";
import { MqConnection } from "./mq-connection.ts";

/** Options of `connect`. To log in, pass `user` and `password`, or `token`, or `auth`. */
export interface ConnectOptions extends Pick<MqClientOptions, "codecs"> {
  /** Connects with TLS. Default: no TLS. */
  readonly tls?: ClientTls | undefined;
  /** The user name for a SCRAM login. */
  readonly user?: string | undefined;
  /** The password of `user`. */
  readonly password?: string | undefined;
  /** A bearer token. It requires `tls`. */
  readonly token?: string | undefined;
  /** Other credentials of `@dt/rpc`, such as `certificateCredentials()`. */
  readonly auth?: ClientCredentials | undefined;
  /** The timeout of a request in milliseconds, including retries. Producers have their own. Default 10,000. */
  readonly timeoutMs?: number | undefined;
}

const DEFAULTS: ConnectOptions = {
  codecs: [],
  tls: undefined,
  user: undefined,
  password: undefined,
  token: undefined,
  auth: undefined,
  timeoutMs: undefined,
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
  const resolved = resolveOptions(options, DEFAULTS, { tls: is.object });
  const { tls, timeoutMs, codecs = [] } = resolved;
  const auth = credentialsOf(resolved);
  const raft = new RaftClient({
    endpoints,
    timeoutMs,
    rpc: { ...(tls && { tls }), ...(auth && { auth }) },
  });
  try {
    const connection = new MqConnection(raft, { codecs });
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

function credentialsOf({
  user,
  password,
  token,
  auth,
}: ConnectOptions): ClientCredentials | undefined {
  if ((user === undefined) !== (password === undefined)) {
    checker.reject(["user, password: pass both or neither"]);
  }
  if ([user, token, auth].filter((login) => login !== undefined).length > 1) {
    checker.reject(["user, token, auth: pass only one"]);
  }
  if (user !== undefined && password !== undefined) {
    return scramCredentials(user, password);
  }
  return token === undefined ? auth : tokenCredentials(token);
}

function isUnreachable(error: unknown): boolean {
  return error instanceof RpcError && error.code.startsWith("DT_RPC_CONNECT");
}
