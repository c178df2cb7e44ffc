import { is, parseAddresses } from "@dt/codec/internal";
import type { CallCompletion, Encode } from "../outgoing/call-completion.ts";
import { RpcClient, type ClientDeps } from "../client.ts";
import { drainTimeOf } from "../connection/drain-time.ts";
import { noConnection, withoutStack, type RpcError } from "../errors.ts";
import { checker, MAX_COUNT, MAX_MS } from "../util/option-check.ts";
import { describeAddress, isAddress, type ClientOptions } from "../options.ts";
import { PoolCall, type PoolRouter } from "./pool-call.ts";
import { PoolEndpoint } from "./pool-endpoint.ts";
import type { CallParent } from "../outgoing/call-parent.ts";
import type { Connection, CloseOptions } from "../api.ts";
import type { Address } from "../handshake/peer.ts";
import type { ClientTls } from "../tls/tls-options.ts";
import type { ConnectOptions } from "../connection/connect-waiters.ts";
import { Caller } from "../service/caller.ts";

/** Options of an `RpcPool`. The client options apply to every endpoint. */
export interface PoolOptions extends Omit<ClientOptions, "address"> {
  /** The addresses of 1 to 1024 equivalent servers, without duplicates. A string has the form `"a:7001,b:7001"`. */
  addresses: string | readonly Address[];
  /**
   * An endpoint is excluded after this many consecutive calls time out, or are rejected because the
   * server is not ready or stopping. 1 to 2^20. Default: 5.
   */
  unhealthyAfter?: number;
  /** How long an endpoint is excluded, in milliseconds. At least 1. Default: 1000. */
  unhealthyMs?: number;
}

const MAX_ENDPOINTS = 1024;
const HEALTH = { unhealthyAfter: is.integer(1, MAX_COUNT), unhealthyMs: is.integer(1, MAX_MS) };

/**
 * Balances calls round-robin over equivalent servers, with one connection to each. Only connected and
 * healthy servers are used. A call that a server did not accept is retried on the next one; a call that
 * may have executed is never retried. A pool can be the channel of `createClient`.
 */
export class RpcPool extends Caller implements PoolRouter {
  readonly endpoints: readonly PoolEndpoint[];
  readonly #name: string;
  /** The round-robin position. */
  #next = 0;
  #isClosed = false;

  /** Throws DT_RPC_OPTIONS. */
  constructor(options: PoolOptions, deps: ClientDeps = {}) {
    super();
    checker.check({ options }, { options: is.object });
    const { addresses: given, unhealthyAfter = 5, unhealthyMs = 1000, ...clientOptions } = options;
    const addresses = typeof given === "string" ? (parseAddresses(given) ?? []) : given;
    const health = { unhealthyAfter, unhealthyMs };
    checker.check(health, HEALTH, addressProblems(addresses));
    this.endpoints = addresses.map(
      (address) =>
        new PoolEndpoint(address, new RpcClient({ ...clientOptions, address }, deps), health),
    );
    this.#name = addresses.map(describeAddress).join(", ");
  }

  /** Whether `close` was called. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isConnected(): boolean {
    return this.endpoints.some((endpoint) => endpoint.isConnected);
  }

  /** The connection of the next endpoint, for one call or stream. Null if none is connected. */
  get connection(): Connection | null {
    return this.#pick()?.client.connection ?? null;
  }

  /**
   * Resolves when one endpoint is connected, while the others keep connecting. Rejects with the
   * last error once the next attempt has failed for all of them, or after `timeoutMs`.
   */
  async connect(options: ConnectOptions = {}): Promise<void> {
    let last: unknown = null;
    const attempts = this.endpoints.map(({ client }) =>
      client.connect(options).catch((error: unknown) => {
        last = error;
        throw error;
      }),
    );
    try {
      await Promise.any(attempts);
    } catch {
      throw last;
    }
  }

  /** Adds a listener for each new connection. It runs before any frame from the peer is handled. */
  onConnect(listener: (connection: Connection, address: Address) => void): void {
    for (const { client, address } of this.endpoints) {
      client.onConnect((connection) => listener(connection, address));
    }
  }

  /** Adds a listener that is called when a connection stops accepting calls. `error` is null after a graceful close. */
  onDisconnect(listener: (error: RpcError | null, address: Address) => void): void {
    for (const { client, address } of this.endpoints) {
      client.onDisconnect((error) => listener(error, address));
    }
  }

  /** Like `RpcClient.reloadTls`, for every endpoint. */
  reloadTls(tls: ClientTls): void {
    for (const { client } of this.endpoints) {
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
    const tries = this.endpoints.length;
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
    call.endpoint = endpoint;
    const isFirst = call.triesLeft === this.endpoints.length;
    call.triesLeft--;
    const { command, groupId, timeoutMs, deadlineMs, encode, argument, parent } = call;
    // 0 would mean no deadline.
    const leftMs = isFirst || deadlineMs === 0 ? timeoutMs : deadlineMs - performance.now() || -1;
    endpoint.client.start(command, groupId, leftMs, encode, argument, call, parent);
  }

  /** Like `RpcClient.close`, for all endpoints. */
  async close(options: CloseOptions = {}): Promise<void> {
    const drainMs = drainTimeOf(options);
    this.#isClosed = true;
    await Promise.all(this.endpoints.map(({ client }) => client.close({ drainMs })));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Falls back to an excluded endpoint if no healthy one is connected. */
  #pick(): PoolEndpoint | null {
    const { endpoints } = this;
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

function addressProblems(addresses: readonly Address[]): string[] {
  if (!Array.isArray(addresses) || addresses.length === 0 || addresses.length > MAX_ENDPOINTS) {
    return [
      `addresses: must be a list of 1 to ${MAX_ENDPOINTS} addresses, or "host:port,host:port"`,
    ];
  }
  if (!addresses.every(isAddress)) {
    return ["addresses: each must be { host, port } or { path }"];
  }
  const isDistinct = new Set(addresses.map(describeAddress)).size === addresses.length;
  return isDistinct ? [] : ["addresses: contains a duplicate"];
}
