import { isIP } from "node:net";
import { is, parseAddresses } from "@dt/codec/internal";
import type { CallCompletion, Encode } from "../outgoing/call-completion.ts";
import { RpcClient, type ClientDeps } from "../client.ts";
import { drainTimeOf } from "../connection/drain-time.ts";
import { noConnection, RpcError, withoutStack } from "../errors.ts";
import { checker, MAX_COUNT, MAX_MS } from "../util/option-check.ts";
import { describeAddress, isAddress, type ClientOptions } from "../options.ts";
import { PoolCall, type PoolRouter } from "./pool-call.ts";
import { PoolEndpoint } from "./pool-endpoint.ts";
import { ResolvedHost } from "./resolved-host.ts";
import { GuardedLogger } from "../logging/guarded-logger.ts";
import { timeUntil } from "../service/failover.ts";
import type { CallParent } from "../outgoing/call-parent.ts";
import type { Connection, CloseOptions } from "../api.ts";
import type { Address } from "../handshake/peer.ts";
import type { ClientTls } from "../tls/tls-options.ts";
import { connectOptions, type ConnectOptions } from "../connection/connect-waiters.ts";
import { isNotUp, waitForServer } from "../connection/wait-for-server.ts";
import { Caller } from "../service/caller.ts";

/** Options of an `RpcPool`. The client options apply to every endpoint. */
export interface PoolOptions extends Omit<ClientOptions, "address"> {
  /** The addresses of 1 to 1024 equivalent servers, without duplicates. A string has the form `"a:7001,b:7001"`. */
  addresses: string | readonly Address[];
  /**
   * An endpoint is excluded after this many consecutive calls time out, or are rejected because the server
   * is not ready or stopping. 1 to 2^20. The timeout of a stream does not count. Default: 5.
   */
  unhealthyAfter?: number;
  /** How long an endpoint is excluded, in milliseconds. At least 1. Default: 1000. */
  unhealthyMs?: number;
  /**
   * How often host names are resolved again, in milliseconds. The pool connects to every address of a name.
   * With 0, it keeps one connection for each name. TLS verifies the name. When an address leaves DNS, its
   * calls in flight get 60 seconds to complete. The pool keeps its connections while DNS fails, or while no
   * current address is reachable. Default: 5000.
   */
  resolveEveryMs?: number;
}

const MAX_ENDPOINTS = 1024;
const RULES = {
  unhealthyAfter: is.integer(1, MAX_COUNT),
  unhealthyMs: is.integer(1, MAX_MS),
  resolveEveryMs: is.integer(0, MAX_MS),
};

/**
 * Balances calls round-robin over equivalent servers, with one connection to each. Only connected and
 * healthy servers are used. A call that a server did not accept is retried on the next one; a call that may
 * have executed is never retried. A pool can be the channel of `createClient`.
 *
 * A stream moves to another server only before its first message in either direction.
 */
export class RpcPool extends Caller implements PoolRouter {
  /** One endpoint for each of `addresses`. Handlers on its client also serve the other addresses of its host name. */
  readonly endpoints: readonly PoolEndpoint[];
  #all: readonly PoolEndpoint[];
  readonly #hosts: ResolvedHost[] = [];
  /** Each of these is called for every endpoint, including those that are added later. */
  readonly #subscribers = new Set<(endpoint: PoolEndpoint) => void>();
  /** The pending calls of `awaitConnection`, which an endpoint that is added later can resolve. */
  readonly #connecting = new Set<() => void>();
  readonly #name: string;
  /** The round-robin position. */
  #next = 0;
  #isClosed = false;

  /** Throws DT_RPC_OPTIONS. */
  constructor(options: PoolOptions, deps: ClientDeps = {}) {
    super();
    checker.check({ options }, { options: is.object });
    const {
      addresses: given,
      unhealthyAfter = 5,
      unhealthyMs = 1000,
      resolveEveryMs = 5000,
      ...clientOptions
    } = options;
    const addresses = typeof given === "string" ? (parseAddresses(given) ?? []) : given;
    const health = { unhealthyAfter, unhealthyMs };
    checker.check({ ...health, resolveEveryMs }, RULES, addressProblems(addresses, given));
    const { lookup } = clientOptions;
    // The client rejects any other `lookup`.
    const resolves = resolveEveryMs > 0 && (lookup === undefined || typeof lookup === "function");
    this.endpoints = addresses.map((address) => {
      const newEndpoint = (client: RpcClient): PoolEndpoint => {
        const endpoint = new PoolEndpoint(address, client, health);
        this.#subscribers.forEach((subscribe) => subscribe(endpoint));
        return endpoint;
      };
      if (!resolves || !("host" in address) || address.host === "" || isIP(address.host) !== 0) {
        return newEndpoint(new RpcClient({ ...clientOptions, address }, deps));
      }
      const host: ResolvedHost = new ResolvedHost({
        host: address.host,
        lookup,
        resolveEveryMs,
        newClient: (own) => new RpcClient({ ...clientOptions, address, lookup: own }, deps),
        newEndpoint,
        onChanged: () => {
          this.#all = this.endpoints.concat(
            ...this.#hosts.map(({ others }) => [...others.values()]),
          );
        },
        onLookupFailed: (err) => {
          const logger = deps.logger && new GuardedLogger(deps.logger, host.first.client.counters);
          logger?.debug({ err, host: address.host }, "cannot resolve the host name");
        },
      });
      this.#hosts.push(host);
      return host.first;
    });
    this.#all = this.endpoints;
    this.#name = addresses.map(describeAddress).join(", ");
    this.onConnect(() => this.#connecting.forEach((resolve) => resolve()));
  }

  /** `endpoints`, followed by one endpoint for each further address of a host name. Changes with DNS. */
  get allEndpoints(): readonly PoolEndpoint[] {
    return this.#all;
  }

  /** The number of endpoints that a call may try. @internal */
  get maxTries(): number {
    return this.#all.length;
  }

  /** Whether `close` was called. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isConnected(): boolean {
    return this.#all.some((endpoint) => endpoint.isConnected);
  }

  /** The connection of the next endpoint, for one call or stream. Null if none is connected. */
  get connection(): Connection | null {
    return this.#pick()?.client.connection ?? null;
  }

  /** Like `RpcClient.connect`. Resolves when one endpoint is connected, while the others keep connecting. */
  async connect(options: ConnectOptions = {}): Promise<void> {
    await waitForServer(this.#name, [this], connectOptions(options));
  }

  /** Like `RpcClient.awaitConnection`. Rejects once it has failed for all endpoints. @internal */
  async awaitConnection(options: ConnectOptions = {}): Promise<void> {
    let last = null as RpcError | null;
    const tried = new Set<PoolEndpoint>();
    const attempt = (endpoint: PoolEndpoint): Promise<void> => {
      tried.add(endpoint);
      return endpoint.client.awaitConnection(options).catch((error: unknown) => {
        // The error of an endpoint that has left DNS says nothing about the pool.
        const hasLeft = endpoint.client.isClosed && !this.#isClosed;
        last =
          hasLeft || (last !== null && !isNotUp(last) && isNotUp(error))
            ? last
            : (error as RpcError);
        throw error;
      });
    };
    const added = Promise.withResolvers<void>();
    this.#connecting.add(added.resolve);
    const attempts = Promise.any(this.#all.map(attempt)).catch(() => {
      // The other addresses of a name get their endpoints after the first attempt.
      const untried = options.timeoutMs ? [] : this.#all.filter((each) => !tried.has(each));
      return Promise.any(untried.map(attempt));
    });
    try {
      await Promise.race([attempts, added.promise]);
    } catch {
      throw last ?? new RpcError(noConnection(this.#isClosed, this.#name));
    } finally {
      this.#connecting.delete(added.resolve);
    }
  }

  /** See `RpcClient.retryWithin`. @internal */
  retryWithin(maxMs: number): void {
    this.#all.forEach(({ client }) => client.retryWithin(maxMs));
  }

  /** See `RpcClient.retryNow`. @internal */
  retryNow(): void {
    this.#all.forEach(({ client }) => client.retryNow());
  }

  /** Adds a listener for each new connection. It runs before any frame from the peer is handled. */
  onConnect(listener: (connection: Connection, address: Address) => void): void {
    this.#subscribe(({ client, address }) =>
      client.onConnect((connection) => listener(connection, address)),
    );
  }

  /** Adds a listener that is called when a connection stops accepting calls. `error` is null after a graceful close. */
  onDisconnect(listener: (error: RpcError | null, address: Address) => void): void {
    this.#subscribe(({ client, address }) =>
      client.onDisconnect((error) => listener(error, address)),
    );
  }

  #subscribe(subscribe: (endpoint: PoolEndpoint) => void): void {
    this.#subscribers.add(subscribe);
    this.#all.forEach((endpoint) => subscribe(endpoint));
  }

  /** Like `RpcClient.reloadTls`, for every endpoint. */
  reloadTls(tls: ClientTls): void {
    for (const { client } of this.#all) {
      client.reloadTls(tls);
    }
  }

  /** Like `call`, without a promise. `encode` may be called once for each endpoint that is tried. */
  start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null = null,
  ): void {
    const tries = this.maxTries;
    const write = encode as Encode<unknown>;
    this.route(
      new PoolCall(this, command, groupId, timeoutMs, write, argument, completion, parent, tries),
    );
  }

  /** Like `Connection.oneWay`, on the next endpoint. Returns false while none is connected. */
  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean {
    const endpoint = this.#pick();
    return endpoint !== null && endpoint.client.oneWay(command, groupId, encode, argument);
  }

  /** Routes a call to the next endpoint. Used by the pool itself. */
  route(call: PoolCall): void {
    const endpoint = this.#isClosed ? null : this.#pick();
    if (endpoint === null) {
      call.triesLeft = 0;
      call.endpoint = null;
      call.onFail(withoutStack(noConnection(this.#isClosed, this.#name)));
      return;
    }
    const isFirst = call.endpoint === null;
    call.endpoint = endpoint;
    call.triesLeft--;
    const { command, groupId, timeoutMs, deadlineMs, encode, argument, parent } = call;
    const leftMs = isFirst ? timeoutMs : timeUntil(deadlineMs);
    endpoint.client.start(command, groupId, leftMs, encode, argument, call, parent);
  }

  /** Like `RpcClient.close`, for all endpoints. */
  async close(options: CloseOptions = {}): Promise<void> {
    const drainMs = drainTimeOf(options);
    this.#isClosed = true;
    await Promise.all(
      [...this.#hosts, ...this.#all.map(({ client }) => client)].map((each) =>
        each.close({ drainMs }),
      ),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Falls back to an excluded endpoint if no healthy one is connected. */
  #pick(): PoolEndpoint | null {
    const endpoints = this.#all;
    let lastResort: PoolEndpoint | null = null;
    for (let step = 0; step < endpoints.length; step++) {
      const endpoint = endpoints[(this.#next + step) % endpoints.length];
      if (endpoint !== undefined && endpoint.mayTake()) {
        this.#next = (this.#next + step + 1) % endpoints.length;
        return endpoint;
      }
      if (lastResort === null && endpoint?.isConnected === true) {
        lastResort = endpoint;
      }
    }
    this.#next = (this.#next + 1) % endpoints.length;
    return lastResort;
  }
}

function addressProblems(addresses: readonly Address[], given: unknown): string[] {
  if (!Array.isArray(addresses) || addresses.length === 0 || addresses.length > MAX_ENDPOINTS) {
    const subject = typeof given === "string" ? `${JSON.stringify(given)} is not` : "must be";
    return [
      `addresses: ${subject} a list of 1 to ${MAX_ENDPOINTS} addresses, or "host:port,host:port"`,
    ];
  }
  if (!addresses.every(isAddress)) {
    return ["addresses: each must be { host, port } or { path }"];
  }
  const isDistinct = new Set(addresses.map(describeAddress)).size === addresses.length;
  return isDistinct ? [] : ["addresses: contains a duplicate"];
}
