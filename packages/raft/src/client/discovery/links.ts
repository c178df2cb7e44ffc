import { Link, type Endpoint, type LinkOptions } from "./link.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** Calls that are in flight with a node that is left may take so long. */
const LEAVE_MS = 10_000;

/** The nodes that a client knows, those of its options and those it has learned of. */
export class Links {
  readonly #options: LinkOptions;
  readonly #links = new Map<string, Link>();
  /** Names of the nodes that the options name, and the addresses behind them. */
  readonly #configured = new Set<string>();
  /** Names of the nodes that the program calls itself. */
  readonly #held = new Set<string>();
  /** Of the nodes that `addAddress` has made, the names that they stand behind. */
  readonly #behind = new Map<string, string>();
  /** Replaced, with calls that have not ended. */
  readonly #leaving = new Set<Link>();
  /** Of all links, which one `nextConnected` gave last. */
  #last = 0;

  constructor(endpoints: readonly Endpoint[], options: LinkOptions) {
    this.#options = options;
    for (const endpoint of endpoints) {
      this.#configured.add(this.to(endpoint).name);
    }
  }

  all(): Link[] {
    return [...this.#links.values()];
  }

  /** The nodes that the options name. */
  configured(): Link[] {
    return this.all().filter(({ name }) => this.#configured.has(name));
  }

  to(endpoint: Endpoint): Link {
    const name = addressText(endpoint);
    let link = this.#links.get(name);
    if (link === undefined) {
      link = new Link({ host: endpoint.host, port: endpoint.port }, this.#options);
      this.#links.set(name, link);
    }
    return link;
  }

  /** One that the program calls itself: it stays, whether it is a member of anything or not. */
  hold(endpoint: Endpoint): Link {
    const link = this.to(endpoint);
    this.#held.add(link.name);
    return link;
  }

  /** True for a node that was not known. */
  learn(endpoint: Endpoint): boolean {
    const before = this.#links.size;
    this.to(endpoint);
    return this.#links.size > before;
  }

  /** One of several addresses behind a configured name: a node of its own. */
  addAddress({ host: serverName, port }: Endpoint, host: string): void {
    const endpoint = { host, port };
    const name = addressText(endpoint);
    if (!this.#links.has(name)) {
      this.#links.set(name, new Link(endpoint, this.#options, serverName));
      this.#configured.add(name);
      this.#behind.set(name, addressText({ host: serverName, port }));
    }
  }

  /** Takes off nodes whose address a name has left, but for connected ones; closing them is left to the caller. */
  dropAddresses(named: Endpoint, hosts: readonly string[]): Link[] {
    const { port } = named;
    const current = new Set(hosts.map((host) => addressText({ host, port })));
    const dropped: Link[] = [];
    for (const [name, behind] of this.#behind) {
      const link = this.#links.get(name);
      const isLeft = behind === addressText(named) && !current.has(name);
      if (isLeft && link?.client.isConnected !== true) {
        this.#behind.delete(name);
        this.#configured.delete(name);
        this.#links.delete(name);
        dropped.push(...(link === undefined ? [] : [link]));
      }
    }
    return dropped;
  }

  /** Names of the nodes that nobody has named. */
  learned(): string[] {
    return [...this.#links.keys()].filter(
      (name) => !this.#configured.has(name) && !this.#held.has(name),
    );
  }

  /**
   * The next node that is connected, or null when none is. Those among `members` go first, and `last` comes after all
   * others.
   */
  nextConnected(members: ReadonlySet<string> | null = null, last: Link | null = null): Link | null {
    const links = this.all();
    const highestRank = members === null ? 1 : 3;
    let best: Link | null = null;
    let bestRank = -1;
    let bestAt = 0;
    // Called per call that any member may answer: it ends with the first one that fits.
    for (let i = 1; i <= links.length && bestRank < highestRank; i++) {
      const at = (this.#last + i) % links.length;
      const link = links[at];
      if (link?.client.isConnected === true) {
        const rank = (members?.has(link.name) === true ? 2 : 0) + (link === last ? 0 : 1);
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

  /** Takes a node off; its connection is left to the caller. */
  remove(name: string): Link | null {
    const link = this.#links.get(name) ?? null;
    this.#links.delete(name);
    return link;
  }

  /** Connects anew to the endpoint of a link. What is in flight there may end. */
  replace(link: Link): void {
    if (this.#links.get(link.name) === link) {
      this.#links.set(link.name, new Link(link.endpoint, this.#options));
      this.#leaving.add(link);
      void link.client.close({ drainMs: LEAVE_MS }).then(() => this.#leaving.delete(link));
    }
  }

  async close(): Promise<void> {
    for (const { client } of this.#leaving) {
      void client.connection?.close();
    }
    const all = [...this.all(), ...this.#leaving];
    await Promise.all(all.map((link) => link.client.close()));
  }
}
