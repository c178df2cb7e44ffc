import { TimeLimit, within } from "@dt/cluster/internal";
import type { ChannelCallOptions, KvChannel, KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import type { Decode, Encode } from "@dt/rpc";
import type { Store } from "@dt/server/internal";
import type { Command } from "commander";
import { parseTimeout } from "../amount.ts";
import type { CliContext } from "../cli-context.ts";
import { resolveEndpoints, type Endpoints } from "./endpoints.ts";
import { adviceOn, isCallError } from "../failure.ts";
import { CallFailure } from "./call-failure.ts";
import { adviceOnAddresses, type ClusterView } from "./cluster-view.ts";
import { ConnectionProbe } from "./connection-probe.ts";
import { RenewedSecurity } from "./renewed-security.ts";
import { CONNECTION_OPTIONS, withSecurityOptions, type SecurityFlags } from "./security-options.ts";
import { openStore, openTree, type Open } from "./open-store.ts";

export interface ConnectOptions extends SecurityFlags {
  readonly endpoints?: string;
  readonly timeout: number;
  /** The name or group id of a key-value store. Default: the configuration tree. */
  readonly store?: string;
}

/** Options of commands that write to the tree. */
export interface WriteOptions extends ConnectOptions {
  readonly exactlyOnce?: boolean;
}

const DEFAULT_TIMEOUT_MS = 10_000;
const FIRST_RESPONSE_MS = 2000;
const HANDSHAKE_TIMEOUT_MS = 5000;
/** How long a status command waits to learn why no node responded. */
const EXPLAIN_MS = 500;
/** Commands are short-lived, so frequent reconnects do not burden a node. */
const RECONNECT_MAX_MS = 250;
/** Bounds for the status check after a failure, which otherwise gets the command's remaining time. */
const VIEW_TIMEOUT_MS = 1000;
const MIN_VIEW_MS = 500;
/** Connections that are still closing after this time close when the process exits. */
const CLOSE_TIMEOUT_MS = 250;

/** Adds the options of every command that talks to a cluster. */
export function withConnectOptions(command: Command): Command {
  command
    .optionsGroup(CONNECTION_OPTIONS)
    .option(
      "--endpoints <addresses>",
      "host:port or [IPv6]:port of some nodes, separated by commas (or DT_ENDPOINTS); default: the dt dev " +
        "cluster in ./.dt-data, or else ports 7001 to 7003 on 127.0.0.1",
    )
    .option(
      "--timeout <time>",
      "timeout, such as 5s, or in milliseconds; for import, export and list, the longest wait for a response",
      parseTimeout,
      DEFAULT_TIMEOUT_MS,
    );
  return withSecurityOptions(command);
}

/** Adds the options of every command that writes to the tree. */
export function withWriteOptions(command: Command): Command {
  return withConnectOptions(command).option(
    "--exactly-once",
    "retry a write whose response is lost; it is applied once and returns its original result",
    false,
  );
}

/** How a command calls the cluster. */
export interface CallStyle {
  /** The command is read-only, so a lost response leaves no write in doubt. */
  readonly isRead?: boolean;
  /** Fail immediately if every node rejects the client. */
  readonly failsOnRejection?: boolean;
  /** The number of calls grows with the data, so each call gets the full timeout. */
  readonly isLong?: boolean;
}

/**
 * Runs `use` with a client, within the command's timeout. A cluster error becomes a `CallFailure` that
 * names the leader. So does a rejection by every node, without waiting for the timeout.
 */
export async function withClient<T>(
  context: CliContext,
  options: ConnectOptions,
  use: (client: RaftClient, endpoints: Endpoints, time: TimeLimit) => Promise<T>,
  { isRead = false, failsOnRejection = false }: CallStyle = {},
): Promise<T> {
  const endpoints = await resolveEndpoints(options.endpoints, context.terminal);
  const security = new RenewedSecurity(options, context.terminal);
  const rpc = {
    firstResponseTimeoutMs: FIRST_RESPONSE_MS,
    connectTimeoutMs: Math.min(options.timeout, HANDSHAKE_TIMEOUT_MS),
    handshakeTimeoutMs: Math.min(options.timeout, HANDSHAKE_TIMEOUT_MS),
    reconnectMaxMs: RECONNECT_MAX_MS,
    ...security.options,
  };
  const client = new RaftClient({
    endpoints: endpoints.addresses,
    timeoutMs: options.timeout,
    rpc,
  });
  security.follow(client);
  const time = new TimeLimit(options.timeout);
  const probe = new ConnectionProbe(client, endpoints.addresses, rpc);
  const rejection = probe.rejection(options.timeout);
  const explain = async (): Promise<string | null> => {
    const found = await within(rejection, EXPLAIN_MS, null);
    return found === null ? probe.adviceOnPort : (found.advice ?? adviceOn(found.error));
  };
  try {
    const work = use(client, endpoints, time);
    if (!failsOnRejection) {
      const result = await work;
      context.advice = await explain();
      return result;
    }
    const rejected = rejection.then(async (found): Promise<T> => {
      if (found === null) {
        return work;
      }
      context.advice = found.advice;
      const view = await probe.view(VIEW_TIMEOUT_MS);
      throw new CallFailure(found.error, view, endpoints.from, true);
    });
    return await Promise.race([work, rejected]);
  } catch (error) {
    if (isCallError(error)) {
      const viewMs = Math.min(VIEW_TIMEOUT_MS, Math.max(MIN_VIEW_MS, time.leftMs()));
      const view = await probe.view(viewMs);
      const isLeaderless = error.code === "DT_RAFT_NO_LEADER" && view.nodes.some(isReachable);
      context.advice ??= probe.adviceOnLogin(error) ?? adviceOnAddresses(view);
      context.advice ??= isLeaderless ? adviceWithoutLeader(view) : null;
      context.advice ??= view.nodes.some(isReachable) ? null : await explain();
      throw new CallFailure(error, view, endpoints.from, isRead);
    }
    throw error;
  } finally {
    security.close();
    await within(client.close(), CLOSE_TIMEOUT_MS, null);
  }
}

/** Like `withClient` for administrative calls, which fail immediately if every node rejects the client. */
export function withCluster<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (client: RaftClient, endpoints: Endpoints, time: TimeLimit) => Promise<T>,
): Promise<T> {
  return withClient(context, options, use, { isRead, failsOnRejection: true });
}

/** Some nodes are up, but a call has found no leader. The view describes only the config group. */
function adviceWithoutLeader({ nodes }: ClusterView): string {
  return nodes.some((node) => node.isReachable && node.leaderId !== 0)
    ? "the config group has a leader; dt cluster groups shows which group is unavailable, and why"
    : "start nodes until a majority of the voters is running, and check them with dt cluster status";
}

function isReachable(node: { readonly isReachable: boolean }): boolean {
  return node.isReachable;
}

/** Runs `use` with the store that the options select. */
type WithStore<S> = <T>(
  context: CliContext,
  options: WriteOptions,
  use: (store: S) => Promise<T>,
  style?: CallStyle,
) => Promise<T>;

function withOpened<S>(open: Open<S>, isLasting: boolean): WithStore<S> {
  return (context, options, use, style = {}) =>
    withClient(
      context,
      options,
      async (client, _endpoints, time) => {
        const channel = isLasting ? client : new TimedChannel(client, time, style.isLong === true);
        const own = isLasting ? { timeoutMs: options.timeout } : { session: options.exactlyOnce };
        return use(await open(client, options.store, channel, own));
      },
      { ...style, failsOnRejection: true },
    );
}

export const withTree: WithStore<KvClient> = withOpened(openTree, false);
/** Like `withTree`, for commands that also work on a flat store. */
export const withStore: WithStore<Store> = withOpened(openStore, false);

/** Like `withTree`, for read-only commands. */
export function withTreeToRead<T>(
  context: CliContext,
  options: ConnectOptions,
  use: (tree: KvClient) => Promise<T>,
  style: CallStyle = {},
): Promise<T> {
  return withTree(context, options, use, { ...style, isRead: true });
}

/** Like `withTree`, for commands that run until they are stopped. The timeout applies to each call. */
export const withLastingTree: WithStore<KvClient> = withOpened(openTree, true);
export const withLastingStore: WithStore<Store> = withOpened(openStore, true);

/** Gives each call the command's remaining time. */
class TimedChannel implements KvChannel {
  readonly #client: RaftClient;
  readonly #time: TimeLimit;
  readonly #renews: boolean;

  constructor(client: RaftClient, time: TimeLimit, renews: boolean) {
    this.#client = client;
    this.#time = time;
    this.#renews = renews;
  }

  async call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    options?: ChannelCallOptions,
  ): Promise<T> {
    const timeoutMs = this.#time.leftMs();
    const all = { ...options, timeoutMs };
    const response = await this.#client.call(command, groupId, encode, argument, decode, all);
    if (this.#renews) {
      this.#time.renew();
    }
    return response;
  }
}
