import type { ClientDeps, ClientTls, RpcClient } from "@dt/rpc";
import { Capability, createLookup } from "@dt/rpc/internal";
import type { StatusReply } from "../../gen/raft.ts";
import { Link, type Endpoint, type LinkOptions } from "./link.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** How long in-flight calls on a replaced link may take to complete. */
const LEAVE_MS = 10_000;
/** The range of election timeouts that a client follows. It assumes the longest until a node reports one. */
const MIN_ELECTION_MS = 150;
const MAX_ELECTION_MS = 1500;

/** The nodes known to a client, both configured and discovered. */
export class Links {
  /** Sets the pace of pings and leader searches. */
  electionTimeoutMs: number = MAX_ELECTION_MS;
  #options: LinkOptions;
  readonly #deps: ClientDeps;
  readonly #links = new Map<string, Link>();
  /** Names of the configured endpoints and of the addresses that they resolve to. */
  readonly #configured = new Set<string>();
  /** Names of the nodes that the application calls directly. */
  readonly #held = new Set<string>();
  /** Maps each link created by `addAddress` to the configured endpoint that resolved to it. */
  readonly #resolvedFrom = new Map<string, string>();
  /** Probes, and replaced links that still have calls in flight. */
  readonly #leaving = new Set<Link>();
  /** Index of the link that `nextConnected` last returned. */
  #last = 0;

  constructor(endpoints: readonly Endpoint[], options: LinkOptions, deps: ClientDeps = {}) {
    this.#deps = deps;
    const shared = { ...options, lookup: options.lookup ?? createLookup() };
    // With several names, even the first lookups take turns, so that dead names cannot block the others.
    this.#options = endpoints.length > 1 ? shared : options;
    for (const endpoint of endpoints) {
      this.#configured.add(addressText(endpoint));
      this.to(endpoint);
    }
    this.#options = shared;
  }

  /** Adopts the shortest election timeout in a node's status. */
  noteTimeouts({ groups }: StatusReply): void {
    const timeouts = new Set(groups.flatMap(({ electionTimeoutMs }) => electionTimeoutMs ?? []));
    if (timeouts.size > 0) {
      this.electionTimeoutMs = Math.max(MIN_ELECTION_MS, Math.min(MAX_ELECTION_MS, ...timeouts));
    }
  }

  all(): Link[] {
    return [...this.#links.values()];
  }

  /** The links of the configured endpoints. */
  configured(): Link[] {
    return this.all().filter(({ name }) => this.#configured.has(name));
  }

  find(endpoint: Endpoint): Link | undefined {
    return this.#links.get(addressText(endpoint));
  }

  to(endpoint: Endpoint): Link {
    const name = addressText(endpoint);
    let link = this.#links.get(name);
    if (link === undefined) {
      link = this.#create({ host: endpoint.host, port: endpoint.port });
      this.#links.set(name, link);
    }
    return link;
  }

  /** Returns a direct link to the same node if `link` uses a tunnel, and otherwise `link`. */
  mostDirect(link: Link): Link {
    const peer = link.client.connection?.peer;
    const isDirect = ({ client }: Link): boolean =>
      client.connection?.peer.processId === peer?.processId &&
      client.connection?.peer.isTunneled !== true;
    return (peer?.isTunneled === true ? this.all().find(isDirect) : undefined) ?? link;
  }

  /** A discovered node may be unreachable at its own address. It is then reached through a configured one. */
  #create(endpoint: Endpoint): Link {
    const gateway = (): RpcClient | undefined =>
      this.configured().find(({ client }) =>
        client.connection?.peer.capabilities.includes(Capability.tunnel),
      )?.client;
    return new Link(
      endpoint,
      this.#options,
      null,
      this.#configured.has(addressText(endpoint)) ? this.#deps : { ...this.#deps, gateway },
    );
  }

  /** Returns a link that the application calls directly. It is kept even if the node belongs to no group. */
  hold(endpoint: Endpoint): Link {
    const link = this.to(endpoint);
    this.#held.add(link.name);
    return link;
  }

  /** Adds a node. Returns true if it was unknown. */
  learn(endpoint: Endpoint): boolean {
    const before = this.#links.size;
    this.to(endpoint);
    return this.#links.size > before;
  }

  /** Adds a separate link for one of several addresses of a configured host name. */
  addAddress({ host: serverName, port }: Endpoint, host: string): void {
    const endpoint = { host, port };
    const name = addressText(endpoint);
    if (!this.#links.has(name)) {
      this.#links.set(name, new Link(endpoint, this.#options, serverName, this.#deps));
      this.#configured.add(name);
      this.#resolvedFrom.set(name, addressText({ host: serverName, port }));
    }
  }

  /** Removes the disconnected links to addresses that a host name no longer has. The caller must close them. */
  dropAddresses(named: Endpoint, hosts: readonly string[]): Link[] {
    const { port } = named;
    const current = new Set(hosts.map((host) => addressText({ host, port })));
    const dropped: Link[] = [];
    for (const [name, origin] of this.#resolvedFrom) {
      const link = this.#links.get(name);
      const isLeft = origin === addressText(named) && !current.has(name);
      if (isLeft && link?.client.isConnected !== true) {
        this.#resolvedFrom.delete(name);
        this.#configured.delete(name);
        this.#links.delete(name);
        dropped.push(...(link === undefined ? [] : [link]));
      }
    }
    return dropped;
  }

  /** Names of the discovered nodes, which are neither configured nor held. */
  learned(): string[] {
    return [...this.#links.keys()].filter(
      (name) => !this.#configured.has(name) && !this.#held.has(name),
    );
  }

  /**
   * Returns the next connected node in round-robin order, or null. Prefers `members`, then nodes that are not
   * `avoided` or suspected, and then nodes other than `last`. A node in the client's zone counts like `last`, because a healthy one would
   * have been chosen before.
   */
  nextConnected(
    members: ReadonlySet<string> | null = null,
    last: Link | null = null,
    avoided: ReadonlyMap<Link, unknown> | null = null,
  ): Link | null {
    const links = this.all();
    const highestRank = members === null ? 3 : 7;
    let best: Link | null = null;
    let bestRank = -1;
    let bestAt = 0;
    // This runs for every `anyMember` call, so stop at the first link of the highest rank.
    for (let i = 1; i <= links.length && bestRank < highestRank; i++) {
      const at = (this.#last + i) % links.length;
      const link = links[at];
      if (link?.client.isConnected === true) {
        const rank =
          (members?.has(link.name) === true ? 4 : 0) +
          (avoided?.has(link) === true || link.isSuspected ? 0 : 2) +
          (link === last || link.isLocal ? 0 : 1);
        if (rank > bestRank) {
          [best, bestRank, bestAt] = [link, rank, at];
        }
      }
    }
    if (best !== null) {
      this.#last = bestAt;
    }
    return best;
  }

  /** Removes a node. The caller must close its connection. */
  remove(name: string): Link | null {
    const link = this.#links.get(name) ?? null;
    this.#links.delete(name);
    return link;
  }

  /** Replaces a link with a new connection to the same endpoint. Its in-flight calls may complete. */
  replace(link: Link): void {
    if (this.#links.get(link.name) === link) {
      this.#links.set(link.name, this.#create(link.endpoint));
      this.#leaving.add(link);
      void link.client.close({ drainMs: LEAVE_MS }).then(() => this.#leaving.delete(link));
    }
  }

  /** Runs a query on a new connection to the endpoint. Resolves with undefined if either fails. */
  async probe<T>(
    { host, port }: Endpoint,
    ask: (client: RpcClient) => T | Promise<T>,
  ): Promise<T | undefined> {
    const probe = this.#create({ host, port });
    const { client } = probe;
    this.#leaving.add(probe);
    const result = await client
      .awaitConnection()
      .then(() => ask(client))
      .catch(() => undefined);
    void client.close().then(() => this.#leaving.delete(probe));
    return result;
  }

  /** Closes all connections without draining, because an abandoned node can have the id of a restored one. The links then reconnect. */
  reconnect(): void {
    for (const { client } of [...this.all(), ...this.#leaving]) {
      void client.closeConnections({ drainMs: 0 });
    }
  }

  reloadTls(tls: ClientTls): void {
    this.#links.forEach(({ client }) => client.reloadTls(tls));
    const { serverName } = this.#options.tls ?? {};
    const { serverName: _ignored, ...material } = tls;
    this.#options = {
      ...this.#options,
      tls: { ...material, ...(serverName !== undefined && { serverName }) },
    };
  }

  async close(): Promise<void> {
    for (const { client } of this.#leaving) {
      void client.closeConnections({ drainMs: 0 });
    }
    const all = [...this.all(), ...this.#leaving];
    await Promise.all(all.map((link) => link.client.close()));
  }
}
