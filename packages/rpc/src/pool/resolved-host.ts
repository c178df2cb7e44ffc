import type { LookupAddress, LookupOptions } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { asError, ignore } from "@dt/codec/internal";
import type { CloseOptions } from "../api.ts";
import type { RpcClient } from "../client.ts";
import { firstLookup, sharedLookup } from "../socket/shared-lookup.ts";
import type { PoolEndpoint } from "./pool-endpoint.ts";

/** Calls in flight get this long when their server has left DNS. A server waits no longer after a goaway. */
const DRAIN: CloseOptions = { drainMs: 60_000 };
const MAX_SERVERS = 1024;

type OnResolved = Parameters<LookupFunction>[2];

export interface ResolvedHostParts {
  readonly host: string;
  readonly lookup: LookupFunction | undefined;
  readonly resolveEveryMs: number;
  readonly newClient: (lookup: LookupFunction) => RpcClient;
  readonly newEndpoint: (client: RpcClient) => PoolEndpoint;
  /** An endpoint was added or removed. */
  readonly onChanged: () => void;
  readonly onLookupFailed: (error: Error) => void;
}

/**
 * Keeps one endpoint for each address of a host name. All of them connect to the name with a lookup that returns only their own
 * address, so TLS verifies the name. The first endpoint is permanent, and moves to another address when its own leaves DNS.
 */
export class ResolvedHost {
  readonly first: PoolEndpoint;
  /** By IP address. */
  readonly others: Map<string, PoolEndpoint> = new Map();
  readonly #parts: ResolvedHostParts;
  /** The clients of removed endpoints, until their calls have completed. */
  readonly #draining = new Set<RpcClient>();
  /** The result of the last successful lookup. */
  #servers = new Map<string, LookupAddress[]>();
  /** The server of `first`. Null while it tries several. */
  #own: string | null = null;
  #timer: NodeJS.Timeout | undefined;
  #hasAsked = false;
  #isClosed = false;

  constructor(parts: ResolvedHostParts) {
    this.#parts = parts;
    const client = parts.newClient((_host, options, done) =>
      this.#resolve(options, (error) =>
        error === null ? respond(this.#choose(), options, done) : done(error, []),
      ),
    );
    this.first = parts.newEndpoint(client);
    client.onConnect(({ peer }) => this.#settle(peer.address.replaceAll(/^\[|\]?:\d+$/gu, "")));
    client.onAttemptFailed(() => this.#settle(null));
  }

  /** Stops the lookups, and closes the removed endpoints. The pool closes the others. */
  async close(options: CloseOptions): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await Promise.all(Array.from(this.#draining, (client) => client.closeConnections(options)));
  }

  /** Looks the name up, and schedules the next lookup. After a failure, the known addresses stay in use. */
  #resolve(options: LookupOptions, done: (error: Error | null) => void): void {
    const { host, lookup, resolveEveryMs } = this.#parts;
    const onResolved: OnResolved = (error, result) => {
      clearTimeout(this.#timer);
      if (!this.#isClosed) {
        this.#timer = setTimeout(() => this.#refresh(options), resolveEveryMs).unref();
      }
      const servers = error ? null : serversOf(result);
      if (servers === null || servers.size === 0) {
        done(error ?? Object.assign(new Error(`${host} has no address`), { code: "ENOTFOUND" }));
      } else {
        this.#servers = servers;
        done(null);
      }
    };
    const system = this.#hasAsked ? sharedLookup : firstLookup;
    this.#hasAsked = true;
    try {
      (lookup ?? system)(host, { ...options, all: true }, onResolved);
    } catch (error) {
      process.nextTick(onResolved, asError(error), []);
    }
  }

  #refresh(options: LookupOptions): void {
    this.#resolve(options, (error) =>
      error === null ? this.#update() : this.#parts.onLookupFailed(error),
    );
  }

  /** The addresses that `first` tries. */
  #choose(): LookupAddress[] {
    const own = this.#servers.get(this.#own ?? "");
    if (own !== undefined) {
      return own;
    }
    this.#own = null;
    return this.#candidates().flatMap((key) => this.#servers.get(key) ?? []);
  }

  #candidates(): string[] {
    const all = [...this.#servers.keys()];
    const free = all.filter((key) => !this.others.has(key));
    return free.length > 0 ? free : all;
  }

  /** Called after each attempt of `first`. `reached` is null after a failure. */
  #settle(reached: string | null): void {
    const isReached = (key: string): boolean =>
      this.#servers.get(key)?.some(({ address }) => address === reached) === true;
    this.#own ??= [...this.#servers.keys()].find(isReached) ?? this.#candidates()[0] ?? null;
    this.#update();
  }

  #update(): void {
    const { first, others } = this;
    const own = this.#own;
    if (own === null || this.#isClosed) {
      return;
    }
    for (const [key, addresses] of this.#servers) {
      if (key !== own && !others.has(key)) {
        this.#add(key, addresses);
      }
    }
    // A working connection is given up only after a current address has proved to work.
    const isServed = [...others, [own, first] as const].some(
      ([key, { isConnected }]) => isConnected && this.#servers.has(key),
    );
    for (const [key, { client, isConnected }] of others) {
      const isStale = !this.#servers.has(key) && (isServed || !isConnected);
      if (isStale || (key === own && first.isConnected && this.#servers.has(key))) {
        others.delete(key);
        this.#parts.onChanged();
        this.#draining.add(client);
        void client.close(DRAIN).then(() => this.#draining.delete(client));
      }
    }
    if (isServed && first.isConnected && !this.#servers.has(own)) {
      void first.client.closeConnections(DRAIN);
    }
  }

  #add(key: string, addresses: LookupAddress[]): void {
    const client = this.first.client.sibling((_host, options, done) =>
      process.nextTick(respond, addresses, options, done),
    );
    this.others.set(key, this.#parts.newEndpoint(client));
    this.#parts.onChanged();
    client.onConnect(() => this.#update());
    // The client logs the failure and retries.
    client.awaitConnection().catch(ignore);
  }
}

/** Groups the addresses by server. The two loopback addresses of `localhost` are one server, which may listen on either. */
function serversOf(result: string | readonly LookupAddress[]): Map<string, LookupAddress[]> {
  const all =
    typeof result === "string" ? [{ address: result, family: isIP(result) }] : (result ?? []);
  return Map.groupBy(all.slice(0, MAX_SERVERS), ({ address }) =>
    address === "::1" ? "127.0.0.1" : address,
  );
}

function respond(addresses: LookupAddress[], options: LookupOptions, done: OnResolved): void {
  const [{ address, family }] = addresses as [LookupAddress];
  if (options.all === true) {
    done(null, addresses);
  } else {
    done(null, address, family);
  }
}
